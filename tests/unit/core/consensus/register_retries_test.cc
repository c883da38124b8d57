#include <catch2/catch.hpp>

#include "node/core/consensus/register_codec.h"
#include "node/core/consensus/registers.h"

namespace sedge::node {
namespace {

constexpr NodeId kOnlyVoter{1}, kRival{2};

void deliver_own_messages(Registers& registers, std::uint64_t now_ms) {
    for (auto output = registers.take_output(); !output.empty(); output = registers.take_output()) {
        for (const auto* messages : {&output.messages, &output.messages_when_durable}) {
            for (const Registers::Message& each : *messages) {
                if (each.to == kOnlyVoter) registers.on_message(now_ms, kOnlyVoter, each.kind, each.payload);
            }
        }
    }
}

}  // namespace

TEST_CASE("a proposer is not starved by a rival that proposes during each of its back-offs", "[register_retries]") {
    Registers registers({.self = kOnlyVoter, .start_nonce = 1, .timing = {}, .max_keys = 10}, 1);
    registers.start(0, true);
    registers.on_members({});
    bool is_done = false;
    registers.change(
        0, "key", [](const RegisterValue&) { return RegisterValue(1); },
        [&is_done](const Registers::Outcome&) { is_done = true; });
    for (std::uint64_t now_ms = 1; now_ms <= 5'000 && !is_done; ++now_ms) {
        const Prepare prepare{"key", Ballot{10 * now_ms, AcceptorId{2}, 2}, registers.voters().number};
        Buffer call;
        encode_acceptor_call({registers.acceptor_id(), {}, prepare}, call);
        REQUIRE(registers.on_message(now_ms, kRival, PeerKind::register_request, call));
        registers.on_tick(now_ms);
        deliver_own_messages(registers, now_ms);
    }
    CHECK(is_done);
}

}  // namespace sedge::node
