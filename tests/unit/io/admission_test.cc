// Whom a ListeningSocket with keys serves.
#include <catch2/catch.hpp>
#include <map>
#include <set>
#include <utility>

#include "node/io/quota/user_quotas.h"
#include "node/io/zmq/dialing_socket.h"
#include "node/io/zmq/listening_socket.h"
#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

CurveKeys fresh_keys() { return test_keys(true).value_or(CurveKeys{}); }

struct AdmissionWorld {
    AdmissionWorld() {
        options.security.keys = server;
        options.gate.limits.message_cost = message_cost(1'000, 20);
        admission.zap = &zap;
        admission.authenticate = [this](const CurveKey& key) -> std::optional<Identity> {
            if (!users.contains(key)) return std::nullopt;
            return Identity{{Principal::Kind::user, users.at(key)}, "user"};
        };
    }

    void listen(zmq::socket_type type) {
        auto listener = Listener::open({"127.0.0.1", 0}, 16);
        REQUIRE(listener.ok());
        endpoint = "tcp://" + to_string(listener->address());
        gated.emplace(network, context, type, options, admission);
        gated->listen(std::move(listener).value());
    }

    // It connects once.
    zmq::socket_t client(zmq::socket_type type, const CurveKeys& own, int heartbeat_ms = 0) {
        zmq::socket_t socket(remote_context, type);
        socket.set(zmq::sockopt::linger, 0);
        socket.set(zmq::sockopt::reconnect_ivl, 3'600'000);
        socket.set(zmq::sockopt::heartbeat_ivl, heartbeat_ms);
        socket.set(zmq::sockopt::heartbeat_timeout, 60'000);
        socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(own.secret_key));
        socket.set(zmq::sockopt::curve_publickey, zmq::buffer(own.public_key));
        socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(server.public_key));
        socket.connect(endpoint);
        return socket;
    }

    bool until(const std::function<bool()>& condition) {
        return drive(*gated, [&] {
            gated->maintain();
            return condition();
        });
    }
    bool receive() {
        return until([&] { return gated->receive(message) == Received::message; });
    }
    std::size_t established() const {
        return gated->statistics().established.at(static_cast<std::size_t>(Protection::current_key));
    }
    bool until_refused(Refusal reason) {
        return until([&] { return gated->statistics().refused.at(static_cast<std::size_t>(reason)) == 1; });
    }

    const CurveKeys server = fresh_keys();
    const CurveKeys alice = fresh_keys();
    const CurveKeys bob = fresh_keys();
    std::map<CurveKey, std::uint64_t> users{{alice.public_key, 1}, {bob.public_key, 2}};
    GatedSocketOptions options;
    Admission admission;
    NetworkThread network;
    UserQuotas one_connection_each{network, [](const Principal&) { return UserQuotas::Profile{"user", {1, 0, 0}}; }};
    zmq::context_t context;
    ZapHandler zap{context};
    zmq::context_t remote_context;
    std::optional<ListeningSocket> gated;
    std::string endpoint;
    ZmqInbound message;
};

}  // namespace

TEST_CASE_METHOD(AdmissionWorld, "each message carries the principal of its connection", "[admission]") {
    listen(zmq::socket_type::router);
    zmq::socket_t first = client(zmq::socket_type::dealer, alice);
    zmq::socket_t second = client(zmq::socket_type::dealer, bob);
    for (int i = 0; i < 10; ++i) {
        first.send(zmq::str_buffer("1"));
        second.send(zmq::str_buffer("2"));
    }
    for (int i = 0; i < 20; ++i) {
        REQUIRE(receive());
        CHECK(as_text(message.bytes(0)) == std::to_string(gated->sender_principal().credential));
    }
}

TEST_CASE_METHOD(AdmissionWorld, "without the ZAP handler no message comes in", "[admission]") {
    admission.zap = nullptr;
    listen(zmq::socket_type::router);
    zmq::socket_t sender = client(zmq::socket_type::dealer, alice);
    sender.send(zmq::str_buffer("request"));
    CHECK(until([&] {
        REQUIRE(gated->receive(message) == Received::nothing);
        return gated->statistics().handshakes_failed == 1;
    }));
    CHECK(until_refused(Refusal::unchecked));
}

TEST_CASE_METHOD(AdmissionWorld, "without the ZAP handler no message goes out", "[admission]") {
    const bool has_handler = GENERATE(false, true);
    if (!has_handler) admission.zap = nullptr;
    options.gate.limits.is_send_only = true;
    listen(zmq::socket_type::push);
    zmq::socket_t receiver = client(zmq::socket_type::pull, alice);
    // libzmq queues it for the connection before the handshake, and sends it right behind READY.
    std::uint64_t missed = 0;  // connections that the gate has closed before this thread could send
    REQUIRE(until([&] {
        const std::uint64_t refused = gated->statistics().refused.at(static_cast<std::size_t>(Refusal::unchecked));
        if (std::exchange(missed, refused) != refused) receiver = client(zmq::socket_type::pull, alice);
        return gated->socket().send(zmq::str_buffer("secret"), zmq::send_flags::dontwait).has_value();
    }));
    bool has_received = false;
    REQUIRE(until([&] {
        zmq::message_t received;
        has_received = receive_frame(receiver, received);
        return has_received || gated->statistics().open == 0;
    }));
    CHECK(has_received == has_handler);
}

TEST_CASE_METHOD(AdmissionWorld, "a connection is closed when its key is removed or names another principal",
                 "[admission]") {
    listen(zmq::socket_type::router);
    zmq::socket_t removed = client(zmq::socket_type::dealer, alice);
    zmq::socket_t kept = client(zmq::socket_type::dealer, bob);
    removed.send(zmq::str_buffer("queued before the removal"));
    REQUIRE(until([&] { return established() == 2 && gated->has_input(); }));
    users[alice.public_key] = 3;
    if (GENERATE(false, true)) users.erase(alice.public_key);
    gated->reauthenticate();
    CHECK(until([&] {
        REQUIRE(gated->receive(message) == Received::nothing);
        return established() == 1;
    }));
    CHECK(until_refused(Refusal::revoked));
    kept.send(zmq::str_buffer("still here"));
    CHECK(receive());
}

TEST_CASE_METHOD(AdmissionWorld, "a user over its quota is refused", "[admission]") {
    admission.quotas = &one_connection_each;
    listen(zmq::socket_type::router);
    zmq::socket_t first = client(zmq::socket_type::dealer, alice);
    REQUIRE(until([&] { return established() == 1; }));
    const zmq::socket_t refused = client(zmq::socket_type::dealer, alice);
    CHECK(until_refused(Refusal::connection_quota));
    first.close();
    REQUIRE(until([&] { return established() == 0; }));
    const zmq::socket_t successor = client(zmq::socket_type::dealer, alice);
    CHECK(until([&] { return established() == 1; }));
}

TEST_CASE_METHOD(AdmissionWorld, "a key is not called unknown before all keys are known", "[admission]") {
    int questions = 0;
    admission.knows_all_keys = [&] { return ++questions > 3; };
    users.erase(alice.public_key);
    listen(zmq::socket_type::router);
    zmq::socket_t early = client(zmq::socket_type::dealer, alice);
    early.send(zmq::str_buffer("request"));
    REQUIRE(until([&] { return questions >= 2; }));
    users[alice.public_key] = 1;
    CHECK(receive());
    CHECK(gated->statistics().refused.at(static_cast<std::size_t>(Refusal::unknown_key)) == 0);
}

TEST_CASE_METHOD(AdmissionWorld, "a user is not admitted before all removals are known", "[admission]") {
    int questions = 0;
    admission.knows_all_keys = [&] { return ++questions > 1 && !users.contains(alice.public_key); };
    listen(zmq::socket_type::router);
    zmq::socket_t early = client(zmq::socket_type::dealer, alice);
    REQUIRE(until([&] { return questions >= 2; }));
    users.erase(alice.public_key);
    CHECK(until_refused(Refusal::unknown_key));
}

TEST_CASE_METHOD(AdmissionWorld, "a dialing socket goes on after its key was refused", "[admission]") {
    users.erase(alice.public_key);
    listen(zmq::socket_type::router);
    GatedSocketOptions dialing = options;
    dialing.security.keys = alice;
    dialing.server_key = server.public_key;
    const auto dealer = DialingSocket::open(network, context, zmq::socket_type::dealer, dialing, endpoint);
    REQUIRE(dealer);
    CHECK(until([&] { return !dealer->update() && dealer->refusal() == DialRefusal::wrong_key; }));
    users[alice.public_key] = 1;
    CHECK(until([&] { return !dealer->update() && dealer->is_connected(); }));
    CHECK(dealer->refusal() == DialRefusal::none);
}

TEST_CASE_METHOD(AdmissionWorld, "a server of another protocol is not taken for a node without keys", "[admission]") {
    zmq::socket_t raw(remote_context, zmq::socket_type::stream);
    raw.set(zmq::sockopt::linger, 0);
    raw.bind("tcp://127.0.0.1:*");
    const auto dealer =
        DialingSocket::open(network, context, zmq::socket_type::dealer, options, raw.get(zmq::sockopt::last_endpoint));
    REQUIRE(dealer);
    std::set<std::string> connections;
    REQUIRE(drive(*dealer, [&] {
        dealer->update();
        zmq::message_t id;
        zmq::message_t data;
        if (receive_frame(raw, id) && receive_frame(raw, data) && connections.insert(id.to_string()).second) {
            raw.send(id, zmq::send_flags::sndmore);
            raw.send(zmq::str_buffer("HTTP/1.1 400 Bad Request"));
        }
        return connections.size() > 4;
    }));
    CHECK(dealer->refusal() == DialRefusal::none);
}

TEST_CASE_METHOD(AdmissionWorld, "half-open connections give way when the port is full", "[admission]") {
    options.gate.max_connections = 2;
    options.handshake_timeout_ms = 3'600'000;
    listen(zmq::socket_type::router);
    const std::string opening = GENERATE(std::string(), zmtp::greeting_for("CURVE"));
    std::vector<zmq::socket_t> stalled;
    while (stalled.size() < options.gate.max_connections) {
        zmq::socket_t& raw = stalled.emplace_back(remote_context, zmq::socket_type::stream);
        raw.set(zmq::sockopt::linger, 0);
        raw.set(zmq::sockopt::reconnect_ivl, 3'600'000);
        raw.connect(endpoint);
        zmq::message_t id;
        REQUIRE(raw.recv(id));
        if (opening.empty()) continue;
        raw.send(id, zmq::send_flags::sndmore);
        raw.send(zmq::buffer(opening));
    }
    zmq::socket_t honest = client(zmq::socket_type::dealer, alice);
    honest.send(zmq::str_buffer("request"));
    CHECK(receive());
}

TEST_CASE_METHOD(AdmissionWorld, "an idle client that sends heartbeats stays connected", "[admission]") {
    options.gate.credits_heartbeats = true;
    options.gate.limits.message_cost = message_cost(0, 100);
    listen(zmq::socket_type::router);
    zmq::socket_t idle = client(zmq::socket_type::dealer, alice, 1);
    idle.send(zmq::str_buffer("before"));
    REQUIRE(receive());
    // Without the credit the same heartbeats exceed the limit. Three such clients in turn measure how long that takes.
    options.gate.credits_heartbeats = false;
    ListeningSocket uncredited(network, context, zmq::socket_type::router, options, admission);
    auto listener = Listener::open({"127.0.0.1", 0}, 16);
    REQUIRE(listener.ok());
    endpoint = "tcp://" + to_string(listener->address());
    uncredited.listen(std::move(listener).value());
    for (std::uint64_t round = 1; round <= 3; ++round) {
        const zmq::socket_t doomed = client(zmq::socket_type::dealer, bob, 1);
        REQUIRE(until([&] {
            uncredited.maintain();
            return gated->receive(message) == uncredited.receive(message) && uncredited.statistics().cut_off == round;
        }));
    }
    CHECK(gated->statistics().cut_off == 0);
    idle.send(zmq::str_buffer("after"));
    CHECK(receive());
}

TEST_CASE_METHOD(AdmissionWorld, "frames of a heartbeat's size do not make a message endless", "[admission]") {
    options.gate.credits_heartbeats = true;
    listen(zmq::socket_type::router);
    zmq::socket_t hostile = client(zmq::socket_type::dealer, alice, 1);
    for (int i = 0; i < 50'000; ++i) hostile.send(zmq::buffer(std::string(kPingBytes, 'x')), zmq::send_flags::sndmore);
    hostile.send(zmq::message_t(), zmq::send_flags::none);
    CHECK(until([&] {
        REQUIRE(gated->receive(message) == Received::nothing);
        return gated->statistics().cut_off == 1;
    }));
}
