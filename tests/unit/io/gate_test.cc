// The gate in front of each kind of socket, with and without CURVE.
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <cstring>
#include <deque>
#include <map>
#include <random>
#include <string>

#include "node/io/zmq/dialing_socket.h"
#include "node/io/zmq/listening_socket.h"
#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmq_peer.h"

using namespace sedge;
using namespace sedge::node;

namespace {

struct GateWorld {
    GateWorld() {
        options.security.keys = test_keys(GENERATE(false, true));
        options.gate.limits.message_cost = message_cost(1u << 20, limits::kMaxFramesPerMessage);
        options.gate.limits.queued_cost = 256u << 10;
    }

    void listen(zmq::socket_type type) {
        auto listener = Listener::open({"127.0.0.1", 0}, 16);
        REQUIRE(listener.ok());
        address = listener->address();
        gated.emplace(network, context, type, options, Admission{.zap = &zap});
        gated->listen(std::move(listener).value());
    }

    // Serves the socket, without receiving from it.
    bool until(const std::function<bool()>& condition) {
        return drive(*gated, [&] {
            gated->maintain();
            return condition();
        });
    }
    bool receive() {
        return drive(*gated, [&] {
            if (options.security.keys) zap.serve();  // as the event loop does when the handler's descriptor is readable
            return gated->receive(message) == Received::message;
        });
    }

    // A stock socket on the other side. Its address is in `address` if it binds.
    zmq::socket_t remote(zmq::socket_type type, bool binds) {
        zmq::socket_t socket(remote_context, type);
        socket.set(zmq::sockopt::linger, 0);
        if (options.security.keys) {
            socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(options.security.keys->secret_key));
            socket.set(zmq::sockopt::curve_publickey, zmq::buffer(options.security.keys->public_key));
            if (binds) socket.set(zmq::sockopt::curve_server, true);
            if (!binds) socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(options.security.keys->public_key));
        }
        return socket;
    }

    std::string endpoint() const { return "tcp://" + to_string(address); }

    GatedSocketOptions options;
    NetworkThread network;
    zmq::context_t context;
    ZapHandler zap{context};
    zmq::context_t remote_context;
    std::optional<ListeningSocket> gated;
    HostPort address;
    ZmqInbound message;
};

// About 8 MB in frames of up to 1 MB, with sizes of every magnitude.
std::vector<std::string> random_frames() {
    std::mt19937 random(1);
    std::string pattern(1u << 20, '\0');
    for (char& byte : pattern) byte = static_cast<char>(random());
    std::vector<std::string> frames;
    while (frames.size() < 160)
        frames.push_back(pattern.substr(random() % 1'000, random() % (2u << (frames.size() % 20))));
    return frames;
}

}  // namespace

TEST_CASE_METHOD(GateWorld, "a message larger than the queue passes, and one above the limit does not", "[gate]") {
    listen(zmq::socket_type::router);
    ZmqPeer peer(address, "", options.security.keys);
    const std::string frame(100'000, 'x');
    peer.send(std::vector(10, frame));
    REQUIRE(receive());
    CHECK(message.total_bytes() == 10 * frame.size());

    peer.send(std::vector(60, frame));
    REQUIRE(until([&] {
        REQUIRE(gated->receive(message) == Received::nothing);
        return gated->statistics().cut_off == 1;
    }));
    CHECK(gated->statistics().last_cut_off_reason == "a message is too large");
    CHECK_THAT(gated->statistics().last_cut_off_address, Catch::StartsWith("127.0.0.1:"));
}

TEST_CASE_METHOD(GateWorld, "messages are delivered after their sender has left", "[gate]") {
    listen(zmq::socket_type::router);
    {
        zmq::socket_t dealer = remote(zmq::socket_type::dealer, false);
        dealer.set(zmq::sockopt::linger, ZmqPeer::kTimeoutMs);
        dealer.connect(endpoint());
        for (int i = 0; i < 10; ++i) dealer.send(zmq::buffer(std::to_string(i)));
    }
    REQUIRE(until([&] { return gated->has_input(); }));
    remote_context.close();
    // Until the loop has taken them, the connection keeps its place. Reconnecting cannot get around the limits.
    gated->maintain();
    CHECK(gated->statistics().open == 1);
    for (int i = 0; i < 10; ++i) {
        REQUIRE(receive());
        CHECK(as_text(message.bytes(0)) == std::to_string(i));
    }
    CHECK(until([&] { return gated->receive(message) == Received::nothing && gated->statistics().open == 0; }));
}

TEST_CASE_METHOD(GateWorld, "a subscriber that does not read is disconnected", "[gate]") {
    options.gate.limits.is_send_only = true;
    options.gate.max_unsent_bytes = 1u << 20;
    listen(zmq::socket_type::xpub);
    zmq::socket_t subscriber = remote(zmq::socket_type::sub, false);
    subscriber.set(zmq::sockopt::rcvhwm, 1);
    subscriber.set(zmq::sockopt::subscribe, "");
    subscriber.connect(endpoint());
    zmq::message_t notice;
    REQUIRE(until([&] { return receive_frame(gated->socket(), notice); }));
    CHECK(gated->connection_of(notice) == ConnectionNumber{1});

    const std::string megabyte(1u << 20, 'x');
    for (int i = 0; i < 32; ++i) gated->socket().send(zmq::buffer(megabyte));
    REQUIRE(until([&] { return gated->statistics().cut_off != 0; }));
    CHECK(gated->statistics().last_cut_off_reason == "the peer does not read fast enough");
}

TEST_CASE_METHOD(GateWorld, "an exempt subscriber gets every byte, however late it reads", "[gate]") {
    options.gate.limits.is_send_only = true;
    options.gate.max_unsent_bytes = 1u << 20;
    listen(zmq::socket_type::xpub);
    zmq::socket_t subscriber = remote(zmq::socket_type::sub, false);
    subscriber.set(zmq::sockopt::rcvhwm, 1);
    subscriber.set(zmq::sockopt::rcvtimeo, ZmqPeer::kTimeoutMs);
    subscriber.set(zmq::sockopt::subscribe, "");
    subscriber.connect(endpoint());
    zmq::message_t notice;
    REQUIRE(until([&] { return receive_frame(gated->socket(), notice); }));
    gated->exempt(gated->connection_of(notice).value_or(0));
    network.call([] {});

    const auto frames = random_frames();
    for (const auto& frame : frames) gated->socket().send(zmq::buffer(frame));
    for (const auto& frame : frames) {
        zmq::message_t received;
        REQUIRE(subscriber.recv(received));
        REQUIRE((received.to_string_view() == frame));
    }
    CHECK(gated->statistics().cut_off == 0);
}

TEST_CASE_METHOD(GateWorld, "frames of all sizes arrive unchanged from more senders than there are pipes", "[gate]") {
    listen(zmq::socket_type::router);
    const auto frames = random_frames();
    std::vector<zmq::socket_t> senders;
    while (senders.size() < PipePool::kMaxPipes + 2) {
        zmq::socket_t& sender = senders.emplace_back(remote(zmq::socket_type::dealer, false));
        sender.connect(endpoint());
        for (const auto& frame : frames) sender.send(zmq::buffer(frame));
    }
    std::map<std::string, std::size_t> received;
    for (std::size_t i = 0; i < senders.size() * frames.size(); ++i) {
        REQUIRE(receive());
        REQUIRE((as_text(message.bytes(0)) == frames.at(received[std::string(gated->sender())]++)));
    }
}

TEST_CASE_METHOD(GateWorld, "a subscriber cannot subscribe without end", "[gate]") {
    options.gate.limits.is_send_only = true;
    options.gate.limits.message_cost = message_cost(1'000, 10);
    listen(zmq::socket_type::xpub);
    zmq::socket_t subscriber = remote(zmq::socket_type::sub, false);
    for (int i = 0; i < 100; ++i) subscriber.set(zmq::sockopt::subscribe, std::to_string(i));
    subscriber.connect(endpoint());
    CHECK(until([&] { return gated->statistics().cut_off != 0; }));
}

TEST_CASE_METHOD(GateWorld, "a dialed peer is held to the limits, and dialed again", "[gate]") {
    zmq::socket_t publisher = remote(zmq::socket_type::xpub, true);
    publisher.set(zmq::sockopt::xpub_verbose, true);
    publisher.set(zmq::sockopt::rcvtimeo, ZmqPeer::kTimeoutMs);
    publisher.bind("tcp://127.0.0.1:*");
    const auto subscriber = DialingSocket::open(network, context, zmq::socket_type::sub, options,
                                                publisher.get(zmq::sockopt::last_endpoint));
    REQUIRE(subscriber);
    subscriber->socket().set(zmq::sockopt::subscribe, "");
    const std::string frame(100'000, 'x');
    for (int connection = 0; connection < 2; ++connection) {
        zmq::message_t notice;
        REQUIRE(drive(*subscriber, [&] {
            subscriber->update();
            return receive_frame(publisher, notice) && *notice.data<char>() == 1;
        }));
        for (int i = 0; i < 30; ++i) publisher.send(zmq::buffer(frame));
        for (int i = 0; i < 30; ++i) {
            REQUIRE(drive(*subscriber, [&] { return subscriber->receive(message) == Received::message; }));
        }
        for (int i = 0; i < 60; ++i) publisher.send(zmq::buffer(frame), zmq::send_flags::sndmore);
        publisher.send(zmq::buffer(frame));
        REQUIRE(drive(*subscriber, [&] {
            REQUIRE(subscriber->receive(message) == Received::nothing);
            return subscriber->update();
        }));
    }
}

TEST_CASE("another process cannot use the gate's inner socket", "[gate]") {
    NetworkThread network;
    Gate gate(network, {});
    auto target = Listener::open({"127.0.0.1", 0}, 1);
    REQUIRE(target.ok());
    const std::string endpoint = gate.dial("tcp://" + to_string(target->address())).value_or("");
    const std::string name = '\0' + endpoint.substr(endpoint.find('@') + 1);
    sockaddr_un inner{AF_UNIX, {}};
    std::memcpy(static_cast<void*>(inner.sun_path), name.data(), name.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());

    const pid_t child = ::fork();
    if (child == 0) {
        ::alarm(30);
        const int fd = ::socket(AF_UNIX, SOCK_STREAM, 0);
        char byte = 0;
        ::_exit(::connect(fd, reinterpret_cast<const sockaddr*>(&inner), size) == 0 && ::read(fd, &byte, 1) == 0 ? 0
                                                                                                                 : 1);
    }
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(status == 0);
    CHECK(::accept(target->fd(), nullptr, nullptr) < 0);  // the gate did not dial for the child
}

TEST_CASE_METHOD(GateWorld, "a connection that closes does not interrupt the message of another", "[gate]") {
    listen(zmq::socket_type::router);
    std::deque<ZmqPeer> peers;
    std::vector<ConnectionNumber> numbers;
    for (int i = 0; i < 4; ++i) {
        peers.emplace_back(address, "", options.security.keys).send({"hello"});
        REQUIRE(receive());
        numbers.push_back(gated->sender_connection());
    }
    REQUIRE(gated->receive(message) == Received::nothing);
    // libzmq's fair queue now gets the four in this order.
    for (std::size_t i = 0; i < peers.size(); ++i) {
        peers[i].send({"head", std::to_string(i)});
        pollfd notice{gated->fd(), POLLIN, 0};
        REQUIRE(::poll(&notice, 1, ZmqPeer::kTimeoutMs) == 1);
        REQUIRE(gated->has_input());
    }
    for (int i = 0; i < 3; ++i) REQUIRE(receive());

    gated->disconnect(numbers[1]);
    REQUIRE(until([&] { return gated->has_input() && gated->statistics().open == 3 && !gated->is_open(numbers[1]); }));
    pollfd removal{gated->fd(), POLLIN, 0};
    while (::poll(&removal, 1, 20) == 1) REQUIRE(gated->has_input());
    REQUIRE(receive());
    CHECK(gated->sender_connection() == numbers[3]);
    REQUIRE(message.frames() == 2);
    CHECK(as_text(message.bytes(1)) == "3");
}
