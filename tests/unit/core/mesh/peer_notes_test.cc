#include "node/core/membership/peer_notes.h"

#include <catch2/catch.hpp>

using namespace sedge::node;

namespace {

constexpr std::uint64_t kTrueTimeMs = 1'700'000'000'000, kHourMs = 3'600'000;
constexpr NodeId kSelf{1}, kSecond{2}, kThird{3};

void tell_twice(PeerNotes& notes, NodeId node, std::uint64_t clock_ms) {
    for (int i = 0; i < 2; ++i) notes.on_clock(node, clock_ms, kTrueTimeMs);
}

Member asker(std::uint64_t id) {
    Member member;
    member.id = NodeId{id};
    member.facts.name = "n" + std::to_string(id);
    return member;
}

}  // namespace

TEST_CASE("the clock that differs from most is off, this node's own too", "[peer_notes]") {
    PeerNotes notes;
    const std::vector<NodeId> all{kSelf, kSecond, kThird};
    tell_twice(notes, kSecond, kTrueTimeMs + 500);
    tell_twice(notes, kThird, kTrueTimeMs + 3 * kHourMs);
    auto off = notes.clocks_off(kSelf, all);
    REQUIRE(off.size() == 1);
    CHECK(off[0].node == kThird);
    CHECK(off[0].ahead_ms > 2 * static_cast<std::int64_t>(kHourMs));
    CHECK(notes.clocks_off(kSelf, {kSelf, kSecond}).empty());

    tell_twice(notes, kSecond, kTrueTimeMs + 3 * kHourMs);
    off = notes.clocks_off(kSelf, all);
    REQUIRE(off.size() == 1);
    CHECK(off[0].node == kSelf);
    CHECK(off[0].ahead_ms < 0);
}

TEST_CASE("one late message makes no clock wrong, and no number breaks anything", "[peer_notes]") {
    PeerNotes notes;
    tell_twice(notes, kSecond, kTrueTimeMs);
    notes.on_clock(kSecond, kTrueTimeMs - kHourMs, kTrueTimeMs);
    CHECK(notes.clocks_off(kSelf, {kSelf, kSecond}).empty());
    for (const std::uint64_t clock_ms : {std::uint64_t{0}, UINT64_MAX}) {
        tell_twice(notes, kSecond, clock_ms);
        CHECK(notes.clocks_off(kSelf, {kSelf, kSecond}).size() == 1);
    }
}

TEST_CASE("who asks to join again and again does not get in", "[peer_notes]") {
    PeerNotes notes;
    notes.on_join_request(1'000, asker(7), false);
    CHECK(!notes.askers(1'000).at(NodeId{7}).asks_in_vain());
    for (std::uint64_t now_ms = 1'500; now_ms <= 6'000; now_ms += 500) notes.on_join_request(now_ms, asker(7), false);
    CHECK(notes.askers(6'000).at(NodeId{7}).asks_in_vain());
    CHECK(notes.askers(6'000 + PeerNotes::kRememberMs).empty());
    for (std::uint64_t id = 1; id < 100; ++id) notes.on_join_request(7'000, asker(id), false);
    CHECK(notes.askers(7'000).size() == PeerNotes::kMaxAskers);
}

TEST_CASE("a node that asks to join once at each start does not ask in vain", "[peer_notes]") {
    PeerNotes notes;
    Member restarting = asker(7);
    for (std::uint64_t now_ms = 1'000; now_ms <= 10'000; now_ms += 3'000) {
        ++restarting.facts.start_nonce;
        notes.on_join_request(now_ms, restarting, false);
    }
    CHECK(!notes.askers(10'000).at(NodeId{7}).asks_in_vain());
}

TEST_CASE("another mesh is named, unless its name is none", "[peer_notes]") {
    PeerNotes notes;
    notes.on_other_mesh(1, "\x1b[2J", true);
    CHECK(!notes.other_mesh(1, true));
    notes.on_other_mesh(1, "0123456789abcdef", true);
    CHECK(notes.other_mesh(2, true) == "0123456789abcdef");
    CHECK(!notes.other_mesh(2, false));
    CHECK(!notes.other_mesh(1 + PeerNotes::kRememberMs, true));
}
