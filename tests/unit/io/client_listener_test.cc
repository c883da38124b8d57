#include "node/io/zmq/client_listener.h"

#include <poll.h>

#include <catch2/catch.hpp>
#include <chrono>
#include <deque>

#include "schema/limits.h"
#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmq_peer.h"

using namespace sedge;
using namespace sedge::node;

namespace {

using Steady = std::chrono::steady_clock;

// Runs each test twice: in the clear, and under CURVE.
struct ListenerWorld {
    ListenerWorld() {
        options.listen = {"127.0.0.1", 0};
        options.linger_ms = 0;
        options.security.keys = test_keys(GENERATE(false, true));
    }
    std::shared_ptr<ClientListener> open() const { return open_with_own_network<ClientListener>(options); }

    ClientListenerOptions options;
};

// Until `done` or the time-out; sleeps on the listener's descriptors.
bool wait_for(ClientListener& listener, const std::function<bool()>& done) {
    const auto deadline = Steady::now() + std::chrono::seconds(30);
    while (!done()) {
        if (Steady::now() > deadline) return false;
        listener.maintain();
        if (listener.has_input()) continue;
        std::vector<pollfd> polled{{listener.fd(), POLLIN, 0}};
        for (const int fd : listener.event_fds()) polled.push_back({fd, POLLIN, 0});
        ::poll(polled.data(), polled.size(), 10);
    }
    return true;
}

bool receive(ClientListener& listener, ConnectionId& from, InboundMessage*& message) {
    ClientPort::Request request;
    if (!wait_for(listener, [&] { return listener.receive(request); })) return false;
    from = request.from;
    message = request.message;
    return true;
}

Send answer_to(const ConnectionId& to, std::string_view header, const std::vector<std::string>& body = {}) {
    Send made;
    made.to = to;
    made.header.assign(as_bytes(header).begin(), as_bytes(header).end());
    for (const auto& part : body) made.body.push_back(SharedBytes::copy_of(as_bytes(part)));
    made.reply_bytes = header.size();
    return made;
}

}  // namespace

TEST_CASE_METHOD(ListenerWorld, "a client with many large messages under way never waits for a queue that is empty", "[client_listener]") {
    const auto listener = open();
    ZmqPeer peer(listener->address(), "", options.security.keys);
    const std::string large(64 << 10, 'x');
    ConnectionId from;
    InboundMessage* message = nullptr;
    // All that is under way is read before more is sent, as a client does that waits for its answers.
    constexpr int kWindow = 64, kWindows = 5;
    for (int window = 0; window < kWindows; ++window) {
        for (int i = 0; i < kWindow; ++i) peer.send({large});
        for (int i = 0; i < kWindow; ++i) REQUIRE(receive(*listener, from, message));
    }
}

TEST_CASE_METHOD(ListenerWorld, "a message arrives with its frames and is answered with bodies", "[client_listener]") {
    const auto listener = open();
    ZmqPeer peer(listener->address(), "", options.security.keys);
    const std::string large(100'000, 'x');
    peer.send({"header", large, ""});
    ConnectionId from;
    InboundMessage* message = nullptr;
    REQUIRE(receive(*listener, from, message));
    REQUIRE(message->frames() == 3);
    CHECK(as_text(message->bytes(0)) == "header");
    CHECK(as_text(message->bytes(1)) == large);

    // A large frame is kept without a copy, a small one is copied; both can be patched until they are sent.
    const auto* const before = message->bytes(1).data();
    const auto kept_large = message->share(1);
    const auto kept_small = message->share(0);
    CHECK(kept_large.view().data() == before);
    CHECK(message->bytes(0).data() == kept_small.view().data());
    message->bytes(1)[0] = std::byte{'y'};
    message->bytes(0)[0] = std::byte{'H'};
    listener->release_request();
    CHECK(as_text(kept_small.view()) == "Header");

    Send answer = answer_to(from, "answer");
    answer.body = {kept_large, kept_small, SharedBytes{}};
    REQUIRE(listener->send(std::move(answer), 0));
    const auto got = peer.receive();
    REQUIRE(got.size() == 4);
    CHECK(got[0] == "answer");
    CHECK(got[1] == "y" + large.substr(1));
    CHECK(got[2] == "Header");
    CHECK(got[3] == "");
}

TEST_CASE_METHOD(ListenerWorld, "answers to nobody are counted and come back", "[client_listener]") {
    const auto listener = open();
    CHECK(listener->send(answer_to({"nobody"}, std::string(5'000, 'x')), 0));
    CHECK(listener->statistics().dropped_unroutable == 1);
    std::size_t taken = 0;
    listener->collect_taken([&](const ConnectionId& from, std::size_t bytes) {
        CHECK(from.id == "nobody");
        taken += bytes;
    });
    CHECK(taken == 5'000);
    CHECK(listener->statistics().unread_bytes == 0);
}

TEST_CASE_METHOD(ListenerWorld, "taken answers are reported, and so are those of a client that left", "[client_listener]") {
    const auto listener = open();
    std::size_t taken = 0;
    const auto count = [&](const ConnectionId&, std::size_t bytes) { taken += bytes; };
    {
        ZmqPeer peer(listener->address(), "", options.security.keys);
        peer.send({"hello"});
        ConnectionId from;
        InboundMessage* message = nullptr;
        REQUIRE(receive(*listener, from, message));
        REQUIRE(listener->send(answer_to(from, std::string(10'000, 'a')), 0));
        CHECK(peer.receive().size() == 1);
        REQUIRE(wait_for(*listener, [&] { listener->collect_taken(count); return taken == 10'000; }));

        // It never reads again: what does not fit the sockets stays with us until the peer is gone.
        const std::string megabyte(1u << 20, 'b');
        int sent = 0;
        while (listener->send(answer_to(from, "b", {megabyte}), 0)) REQUIRE(++sent < 10'000);
        CHECK(sent >= 8);
        CHECK(listener->statistics().unread_bytes <= (14u << 20));
        CHECK(listener->statistics().dropped_unread == 1);
    }
    CHECK(wait_for(*listener, [&] { listener->collect_taken(count); return listener->statistics().unread_bytes < ReplyLedger::kUnreceiptedBytes; }));
}

TEST_CASE_METHOD(ListenerWorld, "a message with too many frames is dropped whole", "[client_listener]") {
    const auto listener = open();
    ZmqPeer peer(listener->address(), "", options.security.keys);
    peer.send(std::vector<std::string>(limits::kMaxFramesPerMessage + 1, "x"));
    peer.send(std::vector<std::string>(1'000, "x"));
    peer.send(std::vector<std::string>(limits::kMaxFramesPerMessage, "y"));
    ConnectionId from;
    InboundMessage* message = nullptr;
    REQUIRE(receive(*listener, from, message));
    CHECK(message->frames() == limits::kMaxFramesPerMessage);
    CHECK(as_text(message->bytes(63)) == "y");
    CHECK(listener->statistics().dropped_too_many_frames == 2);
}

TEST_CASE_METHOD(ListenerWorld, "above the limit new clients wait, and existing ones notice nothing", "[client_listener]") {
    options.max_connections = 2;
    const auto listener = open();
    ConnectionId from;
    InboundMessage* message = nullptr;
    ZmqPeer first(listener->address(), "", options.security.keys);
    first.send({"1"});
    REQUIRE(receive(*listener, from, message));
    auto second = std::make_unique<ZmqPeer>(listener->address(), "", options.security.keys);
    second->send({"2"});
    REQUIRE(receive(*listener, from, message));
    REQUIRE(wait_for(*listener, [&] { return listener->statistics().incoming.is_holding; }));

    ZmqPeer third(listener->address(), "", options.security.keys);
    third.send({"3"});
    first.send({"1 again"});
    REQUIRE(receive(*listener, from, message));
    CHECK(as_text(message->bytes(0)) == "1 again");
    second.reset();
    REQUIRE(receive(*listener, from, message));
    CHECK(as_text(message->bytes(0)) == "3");
    // A message may overtake zmq's own news of its connection.
    CHECK(wait_for(*listener, [&] { return listener->statistics().incoming.accepted == 3; }));
}

TEST_CASE_METHOD(ListenerWorld, "a client that stops in the handshake is dropped", "[client_listener]") {
    options.handshake_timeout_ms = 50;
    const auto listener = open();
    void* const context = zmq_ctx_new();
    void* const stream = zmq_socket(context, ZMQ_STREAM);
    const int no_linger = 0;
    zmq_setsockopt(stream, ZMQ_LINGER, &no_linger, sizeof no_linger);
    REQUIRE(zmq_connect(stream, ("tcp://" + to_string(listener->address())).c_str()) == 0);
    CHECK(wait_for(*listener, [&] { return listener->statistics().incoming.handshakes_failed >= 1 && listener->statistics().incoming.open == 0; }));
    zmq_close(stream);
    zmq_ctx_term(context);
}

TEST_CASE_METHOD(ListenerWorld, "a second client with the same identity takes nobody's place", "[client_listener]") {
    const auto listener = open();
    ZmqPeer owner(listener->address(), "me", options.security.keys);
    owner.send({"owner"});
    ConnectionId from;
    InboundMessage* message = nullptr;
    REQUIRE(receive(*listener, from, message));
    ZmqPeer twin(listener->address(), "me", options.security.keys);
    twin.send({"twin"});
    ConnectionId other;
    REQUIRE(receive(*listener, other, message));
    CHECK(as_text(message->bytes(0)) == "twin");
    CHECK(other != from);
    REQUIRE(listener->send(answer_to(from, "for the owner"), 0));
    CHECK(owner.receive() == std::vector<std::string>{"for the owner"});
}

TEST_CASE_METHOD(ListenerWorld, "a frame above the limit ends its connection only", "[client_listener]") {
    const auto listener = open();
    ZmqPeer polite(listener->address(), "", options.security.keys), rude(listener->address(), "", options.security.keys);
    rude.send({std::string(limits::kMaxFrameBytes + 1, 'x')});
    CHECK(wait_for(*listener, [&] { return listener->statistics().incoming.accepted >= 3; }));  // it came again
    polite.send({"hello"});
    ConnectionId from;
    InboundMessage* message = nullptr;
    REQUIRE(receive(*listener, from, message));
    CHECK(as_text(message->bytes(0)) == "hello");
}

TEST_CASE_METHOD(ListenerWorld, "a client of large messages does not stall one of small messages", "[client_listener]") {
    const auto listener = open();
    ZmqPeer small(listener->address(), "", options.security.keys), large(listener->address(), "", options.security.keys);
    ConnectionId from;
    InboundMessage* message = nullptr;
    for (int round = 0; round < 3; ++round) {
        // Not a multiple of anything: how far the queue's accounts lag behind depends on it.
        for (int i = 0; i < 301; ++i) {
            small.send({"x"});
            REQUIRE(receive(*listener, from, message));
            CHECK(message->bytes(0).size() == 1);
        }
        for (int i = 0; i < 8; ++i) {
            large.send({std::string(1u << 20, 'y')});
            REQUIRE(receive(*listener, from, message));
            CHECK(message->bytes(0).size() == 1u << 20);
        }
    }
}

TEST_CASE_METHOD(ListenerWorld, "frames of all sizes keep their places for a client that reads late", "[client_listener]") {
    const auto listener = open();
    ZmqPeer peer(listener->address(), "", options.security.keys);
    peer.send({"hello"});
    ConnectionId from;
    InboundMessage* message = nullptr;
    REQUIRE(receive(*listener, from, message));
    const std::vector<std::size_t> sizes{0, 1, 256, LentFrames::kLeastBytes - 1, LentFrames::kLeastBytes, 0, 300'000};
    std::vector<std::vector<std::string>> sent;
    for (std::size_t answer = 0, frame = 0; answer < 50; ++answer) {
        std::vector<std::string> body;
        for (; body.size() < answer % 8; ++frame) body.emplace_back(sizes[frame % sizes.size()], static_cast<char>(frame));
        REQUIRE(listener->send(answer_to(from, std::to_string(answer), body), 0));
        body.insert(body.begin(), std::to_string(answer));
        sent.push_back(std::move(body));
    }
    for (const auto& frames : sent) REQUIRE((peer.receive() == frames));
}
