#include "node/io/zmq/gate/zmtp_greeter.h"

#include <catch2/catch.hpp>

#include "node/io/zmq/dial_plan.h"
#include "node/io/zmq/gate/heartbeat_credit.h"
#include "tests/unit/io/own_network.h"
#include "tests/unit/io/zmtp_bytes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// Byte by byte, as far as the greeter takes them.
ZmtpGreeter greeter_after(const SocketSecurity& security, std::string_view bytes) {
    ZmtpGreeter greeter(security);
    for (; !bytes.empty() && greeter.missing_bytes() != 0; bytes.remove_prefix(1))
        greeter.on_input(as_bytes(bytes.substr(0, 1)));
    return greeter;
}

std::string greeted_mechanism(const ZmtpGreeter& greeter) {
    const std::string_view field = as_text(greeter.output()).substr(12);
    return std::string(field.substr(0, field.find('\0')));
}

}  // namespace

TEST_CASE("the greeter chooses plain text only where it is allowed", "[greeter]") {
    const SocketSecurity security{.keys = test_keys(GENERATE(false, true)), .allows_plain = GENERATE(false, true)};
    const std::string peer = GENERATE("NULL", "CURVE", "PLAIN", "CURVED");
    const ZmtpGreeter greeter = greeter_after(security, zmtp::greeting_for(peer));
    const bool is_plain = !security.keys || (security.allows_plain && peer != "CURVE");
    CHECK(greeter.missing_bytes() == 0);
    CHECK(greeter.choice() == (is_plain ? Protection::plain : Protection::current_key));
    CHECK(greeter.output().size() == 64);
    CHECK(greeted_mechanism(greeter) == (is_plain ? "NULL" : "CURVE"));
}

TEST_CASE("the greeter does not wait for the mechanism of a peer that has none", "[greeter]") {
    const SocketSecurity security{.keys = test_keys(true), .allows_plain = true};
    const ZmtpGreeter greeter = greeter_after(security, GENERATE(std::string("GET /"), zmtp::greeting(1)));
    CHECK(greeter.missing_bytes() == 0);
    CHECK(greeter.output().size() == 11);
    CHECK(greeter.choice() == Protection::current_key);
}

TEST_CASE("with two keys the greeter waits for the HELLO, and takes the current key for garbage", "[greeter]") {
    const SocketSecurity security{.keys = test_keys(true), .previous_keys = test_keys(true)};
    const std::string greeting = zmtp::greeting_for("CURVE");
    CHECK(greeter_after(security, greeting).missing_bytes() != 0);
    const std::string hello = GENERATE(zmtp::frame(200, zmtp::kCommand), zmtp::long_header(200) + std::string(200, 0));
    const ZmtpGreeter greeter = greeter_after(security, greeting + hello + "more");
    CHECK(as_text(greeter.input()) == greeting + hello);
    CHECK(greeter.choice() == Protection::current_key);
}

TEST_CASE("a dial plan steps down only to what is configured, and starts again from the top", "[dial_plan]") {
    const SocketSecurity security{test_keys(true), test_keys(GENERATE(false, true)), GENERATE(false, true)};
    DialPlan plan(security);
    plan.on_ended(DialRefusal::wrong_key);
    CHECK(plan.protection() == (security.previous_keys ? Protection::previous_key : Protection::current_key));
    plan.on_ended(DialRefusal::peer_has_no_keys);
    CHECK(plan.protection() == (security.allows_plain ? Protection::plain : Protection::current_key));
    plan.on_connected();
    plan.on_ended(DialRefusal::none);
    CHECK(plan.protection() == Protection::current_key);
}

TEST_CASE("a dial plan reports a refusal once it has repeated, and then slows down", "[dial_plan]") {
    DialPlan plan({.keys = test_keys(true)});
    const std::uint32_t first_delay_ms = plan.on_ended(DialRefusal::wrong_key);
    plan.on_ended(DialRefusal::wrong_key);
    CHECK(plan.refusal() == DialRefusal::none);
    CHECK(plan.on_ended(DialRefusal::wrong_key) > first_delay_ms);
    CHECK(plan.refusal() == DialRefusal::wrong_key);
    plan.on_ended(DialRefusal::none);
    CHECK(plan.refusal() == DialRefusal::none);
}

TEST_CASE("only a PONG for a PING that is still charged earns credit", "[heartbeat_credit]") {
    HeartbeatCredit credit;
    CHECK(credit.take(2) == 2);
    credit.on_lookalike_sent();
    CHECK(credit.take(4) == 1);
    credit.on_message_taken();
    CHECK(credit.take(100) == 0);
    credit.on_output_drained();
    CHECK(credit.take(101) == 1);
}
