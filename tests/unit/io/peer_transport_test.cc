#include "node/io/zmq/peer_transport.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <optional>

#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmq_peer.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr int kTransportPatienceMs = 20'000;

std::shared_ptr<PeerTransport> open_transport(PeerTransportOptions options = {}) {
    options.listen = {"127.0.0.1", 0};
    return open_with_own_network<PeerTransport>(options);
}

SendPeer message_to(const PeerTransport& transport, std::string_view header, std::vector<SharedBytes> body = {}) {
    const ByteView bytes = as_bytes(header);
    return {NodeId{7}, "tcp://" + to_string(transport.address()), Buffer(bytes.begin(), bytes.end()), std::move(body)};
}

// Waits for the next message, and accepts connections meanwhile.
bool receive(PeerTransport& transport, ZmqInbound& message) {
    for (int waited_ms = 0; waited_ms < kTransportPatienceMs; waited_ms += 10) {
        if (transport.receive(message)) return true;
        pollfd polled{transport.fd(), POLLIN, 0};
        if (!transport.has_input()) ::poll(&polled, 1, 10);
    }
    return false;
}

template <class Condition>
bool until(PeerTransport& transport, std::vector<NodeId>& lost, Condition&& condition) {
    for (int waited_ms = 0; waited_ms < kTransportPatienceMs; waited_ms += 10) {
        transport.watch_links(1, [&](NodeId node, PeerLane) { lost.push_back(node); });
        if (condition()) return true;
        std::vector<pollfd> polled;
        for (const int fd : transport.monitor_fds()) polled.push_back({fd, POLLIN, 0});
        ::poll(polled.data(), polled.size(), 10);
    }
    return false;
}

bool connect(PeerTransport& from, PeerTransport& to, std::vector<NodeId>& lost) {
    return until(from, lost, [&] {
        to.watch_links(1, [](NodeId, PeerLane) {});
        return from.statistics().connected == 1;
    });
}

}  // namespace

TEST_CASE("messages arrive with their bodies, in order", "[peer_transport]") {
    const auto a = open_transport(), b = open_transport();
    const SharedBytes large = SharedBytes::take(Buffer(3u << 20, std::byte{42}));
    std::vector<NodeId> lost;
    a->send(message_to(*b, "first"), 1);
    REQUIRE(connect(*a, *b, lost));  // before, little may wait
    a->send(message_to(*b, "second", {large, large}), 1);
    ZmqInbound message;
    REQUIRE(receive(*b, message));
    CHECK(message.frames() == 1);
    CHECK(as_text(message.bytes(0)) == "first");
    REQUIRE(receive(*b, message));
    REQUIRE(message.frames() == 3);
    CHECK(as_text(message.bytes(0)) == "second");
    CHECK(message.bytes(2).size() == large.size());
    CHECK(b->statistics().messages_received == 2);
}

TEST_CASE("the first records for a peer that is there are not too many", "[peer_transport]") {
    const auto a = open_transport(), b = open_transport();
    std::vector<NodeId> lost;
    a->send(message_to(*b, "probe"), 1);
    REQUIRE(connect(*a, *b, lost));
    SendPeer records = message_to(*b, "records", {SharedBytes::take(Buffer(3u << 20, std::byte{42}))});
    records.is_bulk = true;  // over a connection that does not stand yet
    a->send(std::move(records), 1);
    CHECK(a->statistics().links == 2);
    ZmqInbound message;
    REQUIRE(receive(*b, message));
    REQUIRE(receive(*b, message));
    CHECK(message.frames() == 2);
}

TEST_CASE("a peer that goes is told of once, and found again", "[peer_transport]") {
    const auto a = open_transport();
    auto b = open_transport();
    std::vector<NodeId> lost;
    a->send(message_to(*b, "hello"), 1);
    REQUIRE(connect(*a, *b, lost));
    const HostPort address = b->address();
    b.reset();
    REQUIRE(until(*a, lost, [&] { return !lost.empty(); }));
    CHECK(lost == std::vector{NodeId{7}});
    PeerTransportOptions again;
    again.listen = address;
    auto reopened = open_with_own_network<PeerTransport>(again);
    a->send(message_to(*reopened, "again"), 1);
    ZmqInbound message;
    REQUIRE(receive(*reopened, message));
    CHECK(lost.size() == 1);
}

TEST_CASE("what waits for a peer that is not there is bounded", "[peer_transport]") {
    PeerTransportOptions options;
    options.max_unconnected_bytes = 100'000;
    const auto a = open_transport(options);
    auto b = open_transport();
    const std::string address = "tcp://" + to_string(b->address());
    b.reset();
    for (int i = 0; i < 10; ++i)
        a->send({NodeId{7}, address, Buffer(10, std::byte{1}), {SharedBytes::take(Buffer(30'000, std::byte{2}))}}, 1);
    CHECK(a->statistics().messages_sent == 3);
    CHECK(a->statistics().dropped == 7);
    a->send({NodeId{7}, "no address", Buffer(10, std::byte{1}), {}}, 1);
    CHECK(a->statistics().dropped == 8);
}

// A port where nobody listens, and nobody else will: neither another test nor, by chance, whoever tries to connect to it.
class ClosedPort {
  public:
    explicit ClosedPort(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        const int reuse = 1;
        ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(port);
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        REQUIRE(::bind(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    }
    ~ClosedPort() { ::close(fd_); }
    ClosedPort(const ClosedPort&) = delete;
    ClosedPort& operator=(const ClosedPort&) = delete;

  private:
    const int fd_;
};

TEST_CASE("a peer that was away for hours does not get what was said meanwhile", "[peer_transport]") {
    const auto a = open_transport();
    auto b = open_transport();
    const HostPort address = b->address();
    const std::string endpoint = "tcp://" + to_string(address);
    b.reset();
    std::optional<ClosedPort> closed(std::in_place, address.port);
    constexpr std::uint64_t kSecond = 1'000, kHours = 8 * 3'600 * kSecond;
    for (std::uint64_t now_ms = 0; now_ms < kHours; now_ms += 60 * kSecond) {
        a->send({NodeId{7}, endpoint, Buffer(10, std::byte{1}), {}}, now_ms);
        a->watch_links(now_ms, [](NodeId, PeerLane) {});
    }
    closed.reset();
    PeerTransportOptions again;
    again.listen = address;
    const auto reopened = open_with_own_network<PeerTransport>(again);
    a->send({NodeId{7}, endpoint, Buffer(20, std::byte{2}), {}}, kHours);
    ZmqInbound message;
    for (int before = 0;; ++before) {
        REQUIRE(receive(*reopened, message));
        if (message.total_bytes() == 20) break;
        CHECK(before < 2);
    }
}

TEST_CASE("a peer may have a name", "[peer_transport]") {
    const auto a = open_transport(), b = open_transport();
    ZmqInbound message;
    // The name may also mean an address where nobody listens. Then the next one is tried.
    for (std::uint64_t now_ms = 0; !b->has_input(); now_ms += 10'000) {
        REQUIRE(now_ms < 1'000'000);
        a->send({NodeId{7}, "tcp://localhost:" + std::to_string(b->address().port), Buffer(10, std::byte{1}), {}}, now_ms);
        pollfd polled{b->monitor_fds().front(), POLLIN, 0};
        ::poll(&polled, 1, 200);
        b->watch_links(now_ms, [](NodeId, PeerLane) {});
        polled.fd = b->fd();
        if (!b->has_input()) ::poll(&polled, 1, 200);
        a->watch_links(now_ms, [](NodeId, PeerLane) {});
    }
    CHECK(receive(*b, message));
}

TEST_CASE("those who knock too often have to wait", "[peer_transport]") {
    PeerTransportOptions options;
    options.max_incoming = 3;
    const auto transport = open_transport(options);
    std::vector<std::shared_ptr<PeerTransport>> others;
    std::vector<NodeId> lost;
    ZmqInbound message;
    for (std::size_t i = 1; i <= options.max_incoming; ++i) {
        others.push_back(open_transport());
        others.back()->send(message_to(*transport, "hello"), 1);
        REQUIRE(until(*transport, lost, [&] { return transport->statistics().incoming.open == i; }));
        REQUIRE(receive(*transport, message));
    }
    const auto late = open_transport();
    late->send(message_to(*transport, "late"), 1);
    for (int i = 0; i < 100; ++i) {  // time enough for it, if it were let in
        others.front()->send(message_to(*transport, "more"), 1);
        REQUIRE(receive(*transport, message));
        REQUIRE(as_text(message.bytes(0)) == "more");
    }
    others.pop_back();
    REQUIRE(until(*transport, lost, [&] { return transport->receive(message); }));
    CHECK(as_text(message.bytes(0)) == "late");
}

TEST_CASE("a probe overtakes a backlog of votes", "[peer_transport]") {
    const auto a = open_transport();
    const auto b = open_transport();
    const auto send_probe = [&] {
        SendPeer probe = message_to(*b, "probe");
        probe.is_probe = true;
        a->send(std::move(probe), 1);
    };
    std::vector<NodeId> lost;
    ZmqInbound message;
    send_probe();
    REQUIRE(connect(*a, *b, lost));
    REQUIRE(receive(*b, message));

    constexpr std::size_t kVotes = 5'000;
    for (std::size_t i = 0; i < kVotes; ++i) a->send(message_to(*b, "vote"), 1);
    REQUIRE(until(*a, lost, [&] {
        b->watch_links(1, [](NodeId, PeerLane) {});
        return b->has_input();
    }));
    send_probe();
    // One message is taken for each wait of the sender, so the votes last until the probe has arrived.
    std::size_t taken = 0;
    REQUIRE(until(*a, lost, [&] { return receive(*b, message) && (++taken, as_text(message.bytes(0)) == "probe"); }));
    CHECK(taken < kVotes);
}

TEST_CASE("links that idle are closed", "[peer_transport]") {
    PeerTransportOptions options;
    options.idle_ms = 1'000;
    const auto a = open_transport(options), b = open_transport();
    a->send(message_to(*b, "hello"), 1);
    CHECK(a->statistics().links == 1);
    a->watch_links(1'000, [](NodeId, PeerLane) {});
    CHECK(a->statistics().links == 1);
    a->watch_links(1'001, [](NodeId, PeerLane) {});
    CHECK(a->statistics().links == 0);
}

TEST_CASE("a taken port is one clear line that names the option", "[peer_transport]") {
    const auto a = open_transport();
    PeerTransportOptions options;
    options.listen = a->address();
    const auto second = PeerTransport::open(a->network(), options);
    REQUIRE(!second.ok());
    CHECK_THAT(second.status().message, Catch::Contains("--peer-listen"));
}

TEST_CASE("a dialed peer that sends a message is disconnected", "[peer_transport]") {
    const auto a = open_transport();
    zmq::context_t context;
    zmq::socket_t router(context, zmq::socket_type::router);
    router.set(zmq::sockopt::linger, 0);
    router.set(zmq::sockopt::rcvtimeo, kTransportPatienceMs);
    router.bind("tcp://127.0.0.1:*");
    a->send({NodeId{7}, router.get(zmq::sockopt::last_endpoint), Buffer(10, std::byte{1}), {}}, 1);
    zmq::message_t sender;
    REQUIRE(router.recv(sender));
    router.send(sender, zmq::send_flags::sndmore);
    router.send(zmq::str_buffer("unasked"));
    std::vector<NodeId> lost;
    CHECK(until(*a, lost, [&] { return !lost.empty(); }));
}
