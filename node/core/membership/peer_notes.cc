#include "node/core/membership/peer_notes.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

std::int64_t distance(std::int64_t difference) { return difference < 0 ? -difference : difference; }

}  // namespace

// --- Clocks ---

void PeerNotes::on_clock(NodeId node, std::uint64_t its_ms, std::uint64_t ours_ms) {
    constexpr std::uint64_t kLatestMs = 1ull << 50;  // no overflow, whatever is said
    Clock& clock = clocks_[node];
    const auto ahead = static_cast<std::int64_t>(std::min(its_ms, kLatestMs)) - static_cast<std::int64_t>(std::min(ours_ms, kLatestMs));
    clock.before_ms = std::exchange(clock.latest_ms, ahead);
}

std::optional<std::int64_t> PeerNotes::ahead_ms(NodeId node) const {
    const auto found = clocks_.find(node);
    if (found == clocks_.end()) return std::nullopt;
    // A node that was paused reads an old message first: one alone proves nothing.
    const Clock& clock = found->second;
    return distance(clock.latest_ms) < distance(clock.before_ms) ? clock.latest_ms : clock.before_ms;
}

std::vector<PeerNotes::ClockOff> PeerNotes::clocks_off(NodeId self, const std::vector<NodeId>& nodes) const {
    std::vector<ClockOff> clocks;
    for (const NodeId each : nodes)
        if (const auto ahead = each == self ? std::optional<std::int64_t>(0) : ahead_ms(each)) clocks.push_back({each, *ahead});
    if (clocks.empty()) return {};
    std::sort(clocks.begin(), clocks.end(), [](const ClockOff& a, const ClockOff& b) { return a.ahead_ms < b.ahead_ms; });
    const std::int64_t usual_ms = clocks[(clocks.size() - 1) / 2].ahead_ms;
    for (ClockOff& each : clocks) each.ahead_ms -= usual_ms;
    std::erase_if(clocks, [](const ClockOff& each) { return distance(each.ahead_ms) < kClockOffMs; });
    return clocks;
}

// --- Strangers ---

void PeerNotes::on_join_request(std::uint64_t now_ms, const Member& asker, bool is_refused) {
    std::erase_if(askers_, [&](const auto& each) { return now_ms >= each.second.last_ms + kRememberMs; });
    if (askers_.size() >= kMaxAskers && !askers_.contains(asker.id)) return;
    const auto [at, is_new] = askers_.try_emplace(asker.id);
    Asker& known = at->second;
    // Longer than between two questions of one who waits: it was in, or gave up, meanwhile.
    const bool has_restarted = known.start_nonce != asker.facts.start_nonce;
    if (is_new || has_restarted || now_ms >= known.last_ms + 2 * kAsksInVainMs) known.first_ms = now_ms;
    known.start_nonce = asker.facts.start_nonce;
    known.last_ms = now_ms;
    known.was_refused = is_refused;
    known.name = asker.facts.name;
    known.address = asker.facts.peer_address;
}

std::map<NodeId, PeerNotes::Asker> PeerNotes::askers(std::uint64_t now_ms) const {
    std::map<NodeId, Asker> out = askers_;
    std::erase_if(out, [&](const auto& each) { return now_ms >= each.second.last_ms + kRememberMs; });
    return out;
}

void PeerNotes::on_other_mesh(std::uint64_t now_ms, std::string_view mesh_id, bool was_asked) {
    if (mesh_id.empty() || mesh_id.find_first_not_of("0123456789abcdef") != std::string_view::npos) return;
    other_meshes_[was_asked] = {std::string(mesh_id), now_ms};
}

std::optional<std::string> PeerNotes::other_mesh(std::uint64_t now_ms, bool was_asked) const {
    const auto found = other_meshes_.find(was_asked);
    if (found == other_meshes_.end() || now_ms >= found->second.last_ms + kRememberMs) return std::nullopt;
    return found->second.id;
}

}  // namespace sedge::node
