#include "node/core/requests/forwarding/forward_fence.h"

#include <algorithm>
#include <utility>

#include "node/core/base/mesh_limits.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kRequestReadingAgainMs = 100;
constexpr std::size_t kMaxBytesAwaitingClock = 16U << 20;
constexpr std::size_t kBytesPerWindowMs = 1U << 10;
constexpr std::uint64_t kWidenedWindowForMs = 60'000;

std::size_t forwarded_bytes(const ForwardFence::Outgoing& request) {
    std::size_t bytes = 0;
    for (const SharedBytes& frame : request.frames) bytes += frame.size();
    return bytes;
}

}  // namespace

std::uint64_t ForwardFence::patience_ms() const {
    return cluster_.links().slowest_timeout_ms(mesh_limits::kForwardPatienceMs, RoundTrips::forwarded);
}

// --- The forwarding node ---

bool ForwardFence::has_capacity(NodeId to) const {
    const auto target = targets_.find(to);
    return target == targets_.end() || (target->second.waiting_bytes < kMaxBytesAwaitingClock &&
                                        target->second.waiting.size() < mesh_limits::kMaxForwarded);
}

void ForwardFence::send(Now now, NodeId to, Outgoing request) {
    if (request.deadline == Deadline::none) return send_unfenced(to, std::move(request));
    Target& target = targets_[to];
    if (target.gossiped_nonce != gossiped_nonce(to)) target.clock.forget();
    if (!target.clock.is_fresh(now.monotonic_ms)) request_reading(now, to, target);
    if (!target.waiting.empty() || !target.clock.is_usable(now.monotonic_ms))
        return keep_waiting(target, std::move(request));
    transmit(now, to, target, std::move(request));
}

void ForwardFence::send_unfenced(NodeId to, Outgoing request) {
    const auto target = targets_.find(to);
    if (target == targets_.end() || target->second.waiting.empty()) return transmit_unfenced(to, std::move(request));
    keep_waiting(target->second, std::move(request));
}

void ForwardFence::keep_waiting(Target& target, Outgoing request) {
    target.waiting_bytes += forwarded_bytes(request);
    target.waiting.push_back(std::move(request));
}

std::uint64_t ForwardFence::gossiped_nonce(NodeId node) const {
    const Member* member = cluster_.member(node);
    return member == nullptr ? 0 : member->facts.start_nonce;
}

void ForwardFence::request_reading(Now now, NodeId to, Target& target) {
    if (now.monotonic_ms < target.next_request_ms) return;
    target.next_request_ms = now.monotonic_ms + cluster_.links().timeout_ms(to, kRequestReadingAgainMs);
    peers_.send(to, PeerKind::clock_request, {});
}

std::uint64_t ForwardFence::window_ms(Now now, NodeId to, const Target& target) const {
    const std::uint64_t usual_ms =
        cluster_.links().timeout_ms(to, kWindowMs, RoundTrips::stall) + target.sent_bytes / kBytesPerWindowMs;
    const std::uint64_t widened_ms = now.monotonic_ms < target.widened_until_ms ? target.widened_window_ms : 0;
    return std::min(std::max(usual_ms, widened_ms), patience_ms());
}

void ForwardFence::transmit(Now now, NodeId to, Target& target, Outgoing request) {
    const std::size_t bytes = forwarded_bytes(request);
    target.sent_bytes += bytes;
    const bool is_soon = request.deadline == Deadline::soon;
    const std::uint64_t window = is_soon ? window_ms(now, to, target) : patience_ms();
    const std::uint64_t begin_by_ms = now.monotonic_ms + window;
    sent_[request.ticket] = {is_soon ? window : 0, is_soon ? target.clock.surely_reached_ms(begin_by_ms) : 0, bytes};
    ForwardHeader header{request.ticket, target.clock.time_at(begin_by_ms), request.stamp};
    header.stamp.sent_after_ms = target.clock.time_at(less_drift(request.stamp.sent_after_ms, now.monotonic_ms)).ms;
    peers_.send(to, PeerKind::forward_request, encode_forward_header(header), std::move(request.frames));
}

void ForwardFence::transmit_unfenced(NodeId to, Outgoing request) {
    peers_.send(to, PeerKind::forward_request, encode_forward_header({request.ticket}), std::move(request.frames));
}

std::uint64_t ForwardFence::void_from_ms(std::uint64_t ticket) const {
    const auto sent = sent_.find(ticket);
    return sent == sent_.end() ? 0 : sent->second.void_from_ms;
}

void ForwardFence::forget(NodeId to, std::uint64_t ticket) {
    const auto found = targets_.find(to);
    if (found == targets_.end()) return;
    Target& target = found->second;
    if (const auto sent = sent_.extract(ticket)) target.sent_bytes -= sent.mapped().bytes;
    const auto waiting = std::ranges::find(target.waiting, ticket, &Outgoing::ticket);
    if (waiting == target.waiting.end()) return;
    target.waiting_bytes -= forwarded_bytes(*waiting);
    target.waiting.erase(waiting);
}

void ForwardFence::on_reading(Now now, const PeerEnvelope& envelope, const ClockReading& reading) {
    const auto found = targets_.find(envelope.from);
    if (found == targets_.end()) return;
    auto& [node, target] = *found;
    target.clock.on_reading(now.monotonic_ms, {envelope.from_nonce, reading.monotonic_ms});
    target.gossiped_nonce = gossiped_nonce(node);
    if (const auto late = sent_.find(reading.late_ticket); late != sent_.end() && late->second.window_ms != 0) {
        target.widened_window_ms = 2 * late->second.window_ms;
        target.widened_until_ms = now.monotonic_ms + kWidenedWindowForMs;
    }
    target.waiting_bytes = 0;
    for (Outgoing& each : std::exchange(target.waiting, {})) {
        if (each.deadline == Deadline::none) {
            transmit_unfenced(node, std::move(each));
        } else {
            transmit(now, node, target, std::move(each));
        }
    }
}

// The caller fails the requests that are dropped here.
void ForwardFence::on_node_down(NodeId node) {
    const auto found = targets_.find(node);
    if (found == targets_.end()) return;
    found->second.waiting.clear();
    found->second.waiting_bytes = 0;
    found->second.clock.forget();
}

void ForwardFence::on_tick(Now now) {
    for (auto& [node, target] : targets_) {
        if (!target.waiting.empty()) request_reading(now, node, target);
    }
    std::erase_if(targets_, [this](const auto& each) {
        return each.second.waiting.empty() && each.second.sent_bytes == 0 && cluster_.member(each.first) == nullptr;
    });
}

std::uint64_t ForwardFence::next_tick_ms() const {
    std::uint64_t next_ms = UINT64_MAX;
    for (const auto& [node, target] : targets_) {
        if (!target.waiting.empty()) next_ms = std::min(next_ms, target.next_request_ms);
    }
    return next_ms;
}

// --- The target ---

bool ForwardFence::admit(Now now, NodeId from, const ForwardHeader& header) {
    if (!header.deadline) return true;
    const std::uint64_t own_nonce = peers_.envelope(from, PeerKind::clock_reading, {}).from_nonce;
    if (header.deadline->nonce == own_nonce && now.monotonic_ms < header.deadline->ms) return true;
    send_reading(now, from, header.ticket);
    return false;
}

void ForwardFence::send_reading(Now now, NodeId to, std::uint64_t late_ticket) {
    peers_.send(to, PeerKind::clock_reading, encode_clock_reading({now.monotonic_ms, late_ticket}));
}

}  // namespace sedge::node
