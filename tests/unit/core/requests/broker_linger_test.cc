// Which writes wait for a topic's `linger`, and which skip their sync.
#include "schema/topics/linger.h"
#include "tests/unit/core/support/broker_shell.h"

namespace sedge::node {
namespace {

// It stands at the start of a round.
struct LingerShell : BrokerShell {
    LingerShell() {
        REQUIRE(error_of(create_request("slow", 2, {{"linger", "2s"}})) == ErrorCode::ok);
        ask(create_request("prompt"));
        ask(create_request("lax", 1, {{"durability", "os"}}));
        while (error_of(CommitOffsetsRequest{"g", "", 0, {}, false}) == ErrorCode::not_leader) pass(100);
        end_round();
    }
    void end_round() {
        pass(until_round_end_ms(now.wall_ms, kMaxLingerMs));
        settle();
    }
    std::uint64_t submit(const RequestBody& request, const std::string& from = "c") {
        const std::uint64_t id = send(from, request);
        settle();
        return id;
    }
    static CommitOffsetsRequest commit(std::string_view topic, std::uint64_t offset) {
        return {"g", "", 0, {{topic, PartitionIndex{0}, Offset{offset}}}, false};
    }
};

}  // namespace

TEST_CASE("lingering records of all writers share one write, and are acknowledged after it", "[broker_linger]") {
    LingerShell shell;
    shell.submit(plain_record("slow", "a", 0), "one");
    shell.pass(1'500);
    shell.submit(plain_record("slow", "b", 1), "two");
    CHECK(shell.error_of(plain_record("prompt", "c")) == ErrorCode::ok);
    shell.pass(500);
    CHECK(shell.answers.empty());
    REQUIRE(shell.queued.size() == 1);
    CHECK(shell.queued.front().sync);
    shell.complete_writes();
    CHECK(shell.answers.size() == 2);
}

TEST_CASE("a write that goes at once takes the lingering ones along, in their order", "[broker_linger]") {
    LingerShell shell;
    const std::uint64_t first = shell.submit(plain_record("slow", "a"));
    const bool is_full = GENERATE(true, false);
    if (!is_full) shell.ask(AlterTopicRequest{"slow", {{"linger", "0"}}});
    const std::string value(is_full ? kFullRoundBytes : 1, 'v');
    CHECK(body_of<ProduceResponse>(shell.ask(plain_record("slow", value))).offset == Offset{1});
    CHECK(shell.take(first));
}

TEST_CASE("the batch behind a producer's full window does not wait a second round", "[broker_linger]") {
    LingerShell shell;
    std::uint32_t sequence = 0;
    const auto goes_at_once = [&](std::uint64_t timestamp_ms) {
        BatchBuilder batch;
        batch.set_producer(ProducerId{7}, 0, sequence++);
        batch.add(timestamp_ms, std::nullopt, as_bytes("v"));
        const std::uint64_t id = shell.send("c", batch_request("slow"), batch.finish());
        shell.settle();
        return shell.take(id).has_value();
    };
    CHECK(!goes_at_once(0));
    shell.end_round();
    CHECK(goes_at_once(700));
    CHECK(!goes_at_once(2'000));
}

TEST_CASE("what lingers is stored before its topic changes", "[broker_linger]") {
    LingerShell shell;
    const std::uint64_t id = shell.submit(plain_record("slow", "a"));
    shell.ask(AlterTopicRequest{"slow", {{"partitions", "3"}}});
    CHECK(shell.take(id));
}

TEST_CASE("a stop stores what lingers, and a deletion rejects it", "[broker_linger]") {
    LingerShell shell;
    shell.submit(plain_record("slow", "a"));
    const bool stops = GENERATE(true, false);
    if (stops) shell.broker().begin_shutdown(shell.now);
    if (!stops) shell.ask(DeleteTopicRequest{"slow"});
    shell.settle();
    REQUIRE(shell.answers.size() == 1);
    CHECK((BrokerShell::error(shell.answers.front()) == ErrorCode::ok) == stops);
}

TEST_CASE("a commit lingers only once its member has caught up, and until somebody asks", "[broker_linger]") {
    LingerShell shell;
    shell.submit(plain_record("slow", "a"));
    shell.submit(plain_record("slow", "b"));
    shell.end_round();
    CHECK(shell.take(shell.submit(LingerShell::commit("slow", 1))));
    const std::uint64_t last = shell.submit(LingerShell::commit("slow", 2));
    CHECK(!shell.take(last));
    GENERATE(true, false) ? shell.end_round() : void(shell.ask(DescribeGroupRequest{"g"}));
    CHECK(shell.take(last));
}

TEST_CASE("a commit does not linger while another partition has a backlog", "[broker_linger]") {
    LingerShell shell;
    for (const std::uint32_t partition : {0U, 1U}) shell.submit(plain_record("slow", "a", partition));
    shell.end_round();
    CHECK(shell.take(shell.submit(LingerShell::commit("slow", 1))));
}

TEST_CASE("a commit skips its sync only if all its topics do", "[broker_linger]") {
    LingerShell shell;
    shell.ask(plain_record("lax", "a"));
    shell.ask(LingerShell::commit("lax", 0));
    CommitOffsetsRequest request = LingerShell::commit("lax", 1);
    const bool is_mixed = GENERATE(false, true);
    if (is_mixed) request.offsets.push_back({"prompt", PartitionIndex{0}, Offset{0}});
    shell.send("c", request);
    shell.turn();
    REQUIRE(shell.queued.size() == 1);
    CHECK(shell.queued.front().sync == is_mixed);
}

TEST_CASE("linger ends at two seconds", "[broker_linger]") {
    CHECK(BrokerShell().error_of(create_request("t", 1, {{"linger", "2001ms"}})) == ErrorCode::invalid_config);
}

}  // namespace sedge::node
