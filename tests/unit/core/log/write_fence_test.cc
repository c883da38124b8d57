#include "node/core/log/write_fence.h"

#include <catch2/catch.hpp>

namespace sedge::node {
namespace {

using Verdict = WriteFence::Verdict;

TEST_CASE("a fence admits only writers that have read up to its floor", "[write_fence]") {
    WriteFence fence({Epoch{1}}, 40);
    const std::uint64_t term = fence.term();
    CHECK(fence.check({term, 5, 0}, Offset{0}) == Verdict::admitted);
    CHECK(fence.check({term, 9, 9}, Offset{3}) == Verdict::admitted);
    CHECK(fence.check({term, 8, 0}, Offset{4}) == Verdict::below_floor);
    fence.raise(7, Offset{4});
    CHECK(fence.floor() == 9);
    CHECK(fence.end_at_floor() == Offset{3});
}

TEST_CASE("a refusal holds for the earlier attempts of a batch", "[write_fence]") {
    WriteFence fence({Epoch{1}}, 40);
    CHECK(fence.check({fence.term(), 5, 6}, Offset{0}) == Verdict::below_floor);
    CHECK(fence.check({fence.term(), 5, 0}, Offset{0}) == Verdict::below_floor);
}

TEST_CASE("an unannounced batch needs all that any writer has read", "[write_fence]") {
    WriteFence fence({Epoch{1}}, 40);
    const std::uint64_t term = fence.term();
    CHECK(fence.check({term, 5, 0, true}, Offset{0}) == Verdict::admitted);
    CHECK(fence.check({StampedFence::kAnyTerm, 9, 0}, Offset{1}) == Verdict::admitted);
    CHECK(fence.check({term, 5, 0}, Offset{2}) == Verdict::admitted);
    CHECK(fence.check({term, 5, 0, true}, Offset{3}) == Verdict::below_floor);
    CHECK(fence.check({term, 5, 0}, Offset{3}) == Verdict::below_floor);
    CHECK(fence.check({term, 9, 0, true}, Offset{3}) == Verdict::admitted);
}

TEST_CASE("a new fence admits no writer that has not heard of its term", "[write_fence]") {
    for (const std::uint64_t bits : {std::uint64_t{0}, UINT64_MAX}) {
        WriteFence fence({Epoch{2}}, bits);
        CHECK(fence.check({StampedFence::kUnknownTerm, 100, 50}, Offset{0}) == Verdict::other_term);
        CHECK(fence.floor() == 0);
        CHECK(fence.check({StampedFence::kAnyTerm, 0, 50}, Offset{0}) == Verdict::admitted);
        CHECK(fence.floor() == 50);
    }
}

}  // namespace
}  // namespace sedge::node
