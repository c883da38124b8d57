#include "node/core/peer/link_times.h"

#include <algorithm>
#include <vector>

namespace sedge::node {
namespace {

constexpr std::size_t kKeptSamples = 5;
constexpr std::size_t kEnoughSamples = 3;
constexpr std::size_t kMaxUnansweredPings = 32;
// A smaller difference between two samples changes no time-out that has its default lower bound.
constexpr std::uint64_t kSampleNoiseMs = 40;

bool samples_differ(std::uint64_t a_ms, std::uint64_t b_ms) {
    return std::max(a_ms, b_ms) > 2 * std::min(a_ms, b_ms) + kSampleNoiseMs;
}

}  // namespace

std::uint64_t LinkTimes::timeout_ms(NodeId peer, std::uint64_t at_least_ms, RoundTrips count) const {
    return scaled_timeout_ms(at_least_ms, round_trip_ms(peer), count);
}

std::uint64_t LinkTimes::slowest_timeout_ms(std::uint64_t at_least_ms, RoundTrips count) const {
    return scaled_timeout_ms(at_least_ms, std::min(slowest_ms_, max_round_trip_ms_), count);
}

std::uint64_t LinkTimes::round_trip_ms(NodeId peer) const {
    return std::min(measured_ms(peer).value_or(kUnmeasuredMs), max_round_trip_ms_);
}

std::optional<std::uint64_t> LinkTimes::measured_ms(NodeId peer) const {
    const auto link = links_.find(peer);
    if (link == links_.end() || link->second.samples_ms.empty()) return std::nullopt;
    return link->second.median_ms;
}

void LinkTimes::on_ping_sent(std::uint64_t now_ms, NodeId peer, std::uint64_t sequence) {
    std::vector<SentPing>& unanswered = links_[peer].unanswered;
    if (unanswered.size() == kMaxUnansweredPings) unanswered.erase(unanswered.begin());
    unanswered.push_back({sequence, now_ms});
}

void LinkTimes::on_ack(std::uint64_t now_ms, NodeId peer, std::uint64_t sequence) {
    const auto found = links_.find(peer);
    if (found == links_.end()) return;
    Link& link = found->second;
    const auto ping = std::ranges::find(link.unanswered, sequence, &SentPing::sequence);
    if (ping == link.unanswered.end()) return;
    if (link.samples_ms.size() == kKeptSamples) link.samples_ms.erase(link.samples_ms.begin());
    link.samples_ms.push_back(now_ms - ping->sent_ms);
    // The other pings have waited through the same stall or pause, which must count only once.
    link.unanswered.clear();

    std::vector<std::uint64_t> sorted = link.samples_ms;
    std::ranges::sort(sorted);
    link.median_ms = sorted[(sorted.size() - 1) / 2];
    find_slowest();
}

bool LinkTimes::wants_sample(std::uint64_t now_ms, NodeId peer) const {
    const auto found = links_.find(peer);
    if (found == links_.end()) return true;
    const Link& link = found->second;
    if (!link.unanswered.empty() && now_ms < link.unanswered.back().sent_ms + timeout_ms(peer, kUnmeasuredMs))
        return false;
    return link.samples_ms.size() < kEnoughSamples || samples_differ(link.samples_ms.back(), link.median_ms);
}

void LinkTimes::set_living(NodeId peer, bool is_living) {
    const auto link = links_.find(peer);
    if (link == links_.end() || link->second.is_living == is_living) return;
    link->second.is_living = is_living;
    find_slowest();
}

void LinkTimes::forget(NodeId peer) {
    if (links_.erase(peer) > 0) find_slowest();
}

void LinkTimes::find_slowest() {
    slowest_ms_ = 0;
    for (const auto& [peer, link] : links_)
        if (link.is_living) slowest_ms_ = std::max(slowest_ms_, link.median_ms);
}

}  // namespace sedge::node
