#include "node/node.h"

#include <catch2/catch.hpp>
#include <future>

#include "schema/request.h"
#include "schema/response.h"
#include "tests/temporary_directory.h"
#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmq_peer.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// A whole node with a real journal, on a thread of its own.
class NodeOnThread {
  public:
    NodeOnThread(const std::string& name, const std::optional<CurveKeys>& keys, const NodeOnThread* member = nullptr)
        : node_({config_of(name, keys, member), {}}) {
        const Status status = node_.open();
        INFO(status.message);
        REQUIRE(status.ok());
        clients_ = node_.client_address();
        peers_ = node_.peer_address();
        is_clean_ = std::async(std::launch::async, [this] { return node_.run(); });
    }
    ~NodeOnThread() { node_.request_stop(); }
    NodeOnThread(const NodeOnThread&) = delete;
    NodeOnThread& operator=(const NodeOnThread&) = delete;

    const HostPort& clients() const { return clients_; }
    bool stop() {
        node_.request_stop();
        return is_clean_.get();
    }

  private:
    NodeConfig config_of(const std::string& name, const std::optional<CurveKeys>& keys,
                         const NodeOnThread* member) const {
        NodeConfig config;
        config.data_directory = directory_.path() + "/data";
        config.data_in_memory = true;
        config.name = name;
        config.listen = {"127.0.0.1", 0};
        config.peer_listen = config.stream_listen = config.listen;
        config.http = false;
        config.security.keys = keys;
        if (keys) config.admin_keys = {keys->public_key};  // the test's clients use the same pair
        config.segment_bytes = 8u << 20;
        // A joining node looks for the member's peer port one above the address that it is given.
        if (member != nullptr) config.join = {{"127.0.0.1", static_cast<std::uint16_t>(member->peers_.port - 1)}};
        return config;
    }

    test::TemporaryDirectory directory_;
    Node node_;
    HostPort clients_;
    HostPort peers_;
    std::future<bool> is_clean_;
};

class RetryingClient {
  public:
    RetryingClient(const NodeOnThread& node, const std::optional<CurveKeys>& keys) : peer_(node.clients(), "", keys) {}

    // Repeats the request while the mesh is not ready for it. The result is valid until the next call.
    template <class Expected>
    Expected call(const RequestBody& request) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
        Buffer header;
        encode_request(1, request, header);
        while (true) {
            peer_.send({std::string(as_text(header))});
            frames_ = peer_.receive();
            REQUIRE_FALSE(frames_.empty());
            const auto response = decode_response(as_bytes(frames_[0]), request.index());
            REQUIRE(response.ok());
            if (const auto* body = std::get_if<Expected>(&response->body)) return *body;
            if (std::chrono::steady_clock::now() > deadline)
                FAIL(std::get<ErrorResponse>(response->body).status.message);
        }
    }

  private:
    ZmqPeer peer_;
    std::vector<std::string> frames_;
};

}  // namespace

TEST_CASE("two nodes in one process form a mesh and replicate a record", "[node]") {
    const auto keys = test_keys(GENERATE(false, true));
    NodeOnThread first("first", keys);
    NodeOnThread second("second", keys, &first);
    RetryingClient writer(first, keys);
    RetryingClient reader(second, keys);

    writer.call<TopicResponse>(CreateTopicRequest{.topic = "readings", .replicas = 2, .config = {{"min_insync", "2"}}});
    ProduceRequest produce;
    produce.topic = "readings";
    produce.value = as_bytes("71.5");
    const Offset offset = writer.call<ProduceResponse>(produce).offset;

    FetchRequest fetch;
    fetch.topic = "readings";
    fetch.offset = offset;
    fetch.max_wait_ms = 20'000;
    fetch.plain = true;
    const auto records = reader.call<FetchResponse>(fetch).records;
    REQUIRE(records.size() == 1);
    CHECK(as_text(records[0].value.value_or(Buffer{})) == "71.5");

    CHECK(second.stop());
    CHECK(writer.call<HelloResponse>(HelloRequest{}).node == "first");
    CHECK(first.stop());
}

TEST_CASE("a node that is stopped before it has joined does not start", "[node]") {
    const test::TemporaryDirectory directory;
    auto silent_member = Listener::open({"127.0.0.1", 0}, 1);
    REQUIRE(silent_member.ok());
    NodeOptions options;
    options.config.data_directory = directory.path() + "/data";
    options.config.data_in_memory = true;
    options.config.name = "lonely";
    options.config.listen = {"127.0.0.1", 0};
    options.config.peer_listen = options.config.stream_listen = options.config.listen;
    options.config.http = false;
    options.config.join = {{"127.0.0.1", static_cast<std::uint16_t>(silent_member->address().port - 1)}};
    Node node(std::move(options));
    node.request_stop();
    CHECK(node.open().code == ErrorCode::shutting_down);
}
