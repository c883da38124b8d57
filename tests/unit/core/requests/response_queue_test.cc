// Fetches that wait for capacity in the budget of unread responses.
#include "node/core/peer/response_queue.h"

#include "node/core/base/mesh_limits.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

constexpr std::size_t kQueuedRecordBytes = 1'200'000;
constexpr std::uint32_t kQueuedPartitions = 4;

// A node whose budget is used up by two unread responses, and whose clients read only when the test says so.
class CrowdedNode : public BrokerShell {
  public:
    explicit CrowdedNode(bool from_disk) : BrokerShell(options_with(from_disk)) {
        ask(create_request("t", kQueuedPartitions, {{"max_batch_bytes", "1300000"}}));
        const Buffer batch = make_batch({std::string(kQueuedRecordBytes, 'v')});
        for (std::uint32_t i = 0; i < kQueuedPartitions; ++i) ask(batch_request("t", i), batch);
        takes_answers = false;
    }

    // Reads the oldest response, and returns it.
    TestAnswer read_one() {
        REQUIRE(!answers.empty());
        TestAnswer answer = std::move(answers.front());
        answers.erase(answers.begin());
        broker().on_reply_taken(ConnectionId{answer.to}, answer.reply_bytes);
        settle();
        return answer;
    }
    void use_up_budget() {
        for (const char* client : {"deaf1", "deaf2"}) ask(fetch_request("t", 0, 0, false), {}, client);
    }

  private:
    static BrokerOptions options_with(bool from_disk) {
        BrokerOptions options;
        options.max_reply_bytes = 2'300'000;
        options.max_reply_bytes_per_connection = 1'150'000;
        if (from_disk) options.recent_bytes = 0;
        return options;
    }
};

FetchManyRequest fetch_of_all_partitions() {
    FetchManyRequest request{{}, limits::kMaxFetchBytes, 500};
    for (std::uint32_t i = 0; i < kQueuedPartitions; ++i) request.partitions.push_back({"t", PartitionIndex{i}});
    return request;
}

}  // namespace

TEST_CASE("readers of large records are served in the order of their fetches", "[response_queue]") {
    CrowdedNode node(GENERATE(false, true));
    const bool is_many = GENERATE(false, true);
    const RequestBody request = is_many ? RequestBody(fetch_of_all_partitions()) : fetch_request("t", 0, 0, false);
    constexpr std::size_t kReaders = 10;
    for (std::size_t i = 0; i < kReaders; ++i) node.send(std::to_string(i), request);
    node.settle();
    for (std::size_t round = 0; round < 3 * kReaders; ++round) {
        CHECK(node.answers.size() == 2);
        const TestAnswer answer = node.read_one();
        REQUIRE(answer.to == std::to_string(round % kReaders));
        REQUIRE(answer.reply_bytes > kQueuedRecordBytes);
        if (is_many) {
            for (const FetchedPart& part : body_of<FetchManyResponse>(answer).partitions)
                CHECK(part.error == ErrorCode::ok);
        }
        node.send(answer.to, request);
        node.settle();
    }
}

TEST_CASE("readers that one record wakes together all get it", "[response_queue]") {
    CrowdedNode node(false);
    for (int i = 0; i < 10; ++i) node.send(std::to_string(i), fetch_request("t", 1, 60'000, false));
    node.send("producer", batch_request("t"), make_batch({std::string(kQueuedRecordBytes, 'w')}));
    node.settle();
    std::size_t served = 0;
    while (!node.answers.empty()) served += node.read_one().reply_bytes > kQueuedRecordBytes ? 1U : 0U;
    CHECK(served == 10);
}

TEST_CASE("the waiting fetches of a client that does not read hold nobody else up", "[response_queue]") {
    CrowdedNode node(GENERATE(false, true));
    for (int i = 0; i < 50; ++i) node.send("deaf", fetch_request("t", 0, 60'000, false));
    node.settle();
    REQUIRE(node.answers.size() == 1);
    node.answers.clear();
    for (int i = 0; i < 5; ++i) node.send(std::to_string(i), fetch_request("t", 0, 0, false));
    node.settle();
    for (int i = 0; i < 5; ++i) CHECK(node.read_one().to == std::to_string(i));
}

TEST_CASE("a wait for capacity ends in time, and for a long poll without an error", "[response_queue]") {
    CrowdedNode node(false);
    node.use_up_budget();
    const std::uint64_t prompt = node.send("a", fetch_request("t", 0, 0, false));
    const std::uint64_t poll = node.send("b", fetch_request("t", 0, 500, false));
    node.pass(ResponseQueue::kLeastWaitMs - 1);
    CHECK(node.answers.empty());
    CHECK(node.broker().next_tick_ms() <= node.now.monotonic_ms + ResponseQueue::kPollMs);
    SECTION("at its deadline") { node.pass(ResponseQueue::kPollMs); }
    SECTION("at a shutdown") {
        node.broker().begin_shutdown(node.now);
        node.settle();
    }
    CHECK(BrokerShell::error(node.take(prompt).value()) == ErrorCode::busy);
    const TestAnswer empty = node.take(poll).value();
    CHECK(body_of<FetchResponse>(empty).high_watermark == Offset{1});
    CHECK(empty.body.empty());
}

TEST_CASE("forwarded fetches wait while the link to their node is backlogged", "[response_queue]") {
    SecuredMesh mesh(3);
    mesh.administer(CreateTopicRequest{"t", 1, 1, {}});
    mesh.administer(plain_record("t", "v"));
    const auto keeps = [&](std::size_t i) { return mesh.view(i, "t").value().is_kept; };
    const std::size_t leader = keeps(0) ? 0 : keeps(1) ? 1 : 2;
    const std::size_t backlogged = (leader + 1) % 3;
    mesh.broker(leader).on_peer_backlogs({{NodeId{mesh.node(backlogged).id}, mesh_limits::kPeerBacklogBytes}});
    const std::uint64_t id = mesh.send(backlogged, fetch_request("t", 0));
    CHECK(values_of(mesh.ask((leader + 2) % 3, fetch_request("t", 0))).size() == 1);
    mesh.pass(100);
    CHECK(!mesh.take(id));
    mesh.broker(leader).on_peer_backlogs({});
    CHECK(values_of(mesh.await(id, 100)).size() == 1);
}

}  // namespace sedge::node
