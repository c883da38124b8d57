#include "node/core/log/log_comparison.h"

#include <catch2/catch.hpp>
#include <vector>

using namespace sedge;
using namespace sedge::node;

namespace {

using ComparisonAction = LogComparison::Decision::Action;
using WitnessState = IsrWitness::State;

constexpr std::uint64_t kIsrWaitMs = 10'000;
const LogTip kOwnLog{Epoch{3}, Offset{50}};

ComparisonAction decide_at(LogComparison& comparison, std::uint64_t now_ms, const std::vector<IsrWitness>& others) {
    return comparison.decide(now_ms, Epoch{4}, kOwnLog, others, kIsrWaitMs).action;
}

}  // namespace

TEST_CASE("logs are ordered by last epoch, then by end", "[log_comparison]") {
    CHECK(is_more_complete({Epoch{3}, Offset{51}}, kOwnLog));
    CHECK(is_more_complete({Epoch{4}, Offset{10}}, kOwnLog));
    CHECK_FALSE(is_more_complete({Epoch{2}, Offset{90}}, kOwnLog));
    CHECK_FALSE(is_more_complete(kOwnLog, kOwnLog));
    CHECK(is_more_complete({std::nullopt, Offset{60}}, kOwnLog));
}

TEST_CASE("one report suffices, but living members get time for theirs", "[log_comparison]") {
    LogComparison comparison;
    const IsrWitness equal{NodeId{2}, WitnessState::reported, kOwnLog};
    const IsrWitness silent{NodeId{3}, WitnessState::expected, {}};
    CHECK(decide_at(comparison, 100, {equal, {NodeId{3}, WitnessState::away, {}}}) == ComparisonAction::lead);
    CHECK(decide_at(comparison, 100, {equal, silent}) == ComparisonAction::wait);
    CHECK(decide_at(comparison, 100 + LogComparison::kAllReportsMs, {equal, silent}) == ComparisonAction::lead);
}

TEST_CASE("a damaged log is no witness", "[log_comparison]") {
    LogComparison comparison;
    const std::vector<IsrWitness> others{{NodeId{2}, WitnessState::reported, {Epoch{3}, Offset{51}}},
                                         {NodeId{3}, WitnessState::away, {}}};
    CHECK(decide_at(comparison, 100, others) == ComparisonAction::yield);
    comparison.disregard(NodeId{2});
    CHECK(decide_at(comparison, 200, others) == ComparisonAction::wait);
    CHECK(decide_at(comparison, 200 + kIsrWaitMs, others) == ComparisonAction::lead_unclean);
    CHECK(decide_at(comparison, 300, {others.front()}) == ComparisonAction::lead_unclean);
}

TEST_CASE("catching up with a leader that commits nothing proves only that epoch", "[log_comparison]") {
    LogComparison comparison;
    comparison.on_rejoined(Epoch{3}, Offset{50});
    comparison.on_follower_progress(Offset{49}, Offset{49});
    CHECK_FALSE(comparison.is_complete_through(Epoch{3}));
    comparison.on_follower_progress(Offset{50}, Offset{50});
    CHECK(comparison.is_complete_through(Epoch{3}));
    CHECK_FALSE(comparison.is_complete_through(Epoch{4}));
    comparison.on_follower_progress(Offset{51}, Offset{51});
    CHECK(comparison.is_complete_through(Epoch{4}));
}
