#include "node/gateway/plain_sockets/push_bridge.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "schema/support/format.h"

namespace sedge::gateway {

PushBridge::PushBridge(RequestChannel& channel, PeerSocket& socket, GroupMembership::Options group, StartAt start,
                       StallTimeouts timeouts, MemoryShare* memory)
    : socket_(socket), timeouts_(timeouts), group_(channel, std::move(group), start, memory), memory_(memory) {}

std::uint64_t PushBridge::poll(std::uint64_t now_ms, std::uint64_t /*wall_ms*/) {
    const bool has_more = subscriptions_ && subscriptions_->receive(socket_);
    const bool is_crowded = subscriptions_ && receivers().size() > 1;
    crowded_since_ms_ = is_crowded ? std::optional(crowded_since_ms_.value_or(now_ms)) : std::nullopt;
    for (const Delivery& delivery : socket_.take_deliveries()) on_delivery(delivery, now_ms);
    const std::uint64_t idle_ms = grace_.update(now_ms, !receivers().empty(), group_);
    const std::uint64_t send_ms = send_available(now_ms) || has_more ? now_ms : kNeverMs;
    memory_.set_used(undelivered_bytes_);
    return std::min({idle_ms, send_ms, reassign_stalled(now_ms), group_.poll(now_ms)});
}

void PushBridge::on_delivery(const Delivery& delivery, std::uint64_t now_ms) {
    const auto found = windows_.find(delivery.peer);
    if (found == windows_.end()) return;
    Window& window = found->second;
    for (; !window.undelivered.empty(); window.undelivered.pop_front()) {
        const auto& [ticket, message] = window.undelivered.front();
        if (window.delivered_frames + message.frames() > delivery.frames) break;
        window.delivered_frames += message.frames();
        window.bytes -= message.cost_bytes();
        undelivered_bytes_ -= message.cost_bytes();
        group_.acknowledge(ticket);
        ++delivered_records_;
        window.waiting_since_ms = now_ms;
    }
    if (window.undelivered.empty()) window.is_reassigned = false;
    if (!delivery.is_final) return;
    undelivered_bytes_ -= window.bytes;
    if (!window.is_reassigned) {
        returned_.insert(returned_.begin(), std::make_move_iterator(window.undelivered.begin()),
                         std::make_move_iterator(window.undelivered.end()));
    }
    windows_.erase(found);
}

// Reassigns one window at a time. Its peer stays connected, because a disconnect would discard the committed records
// in its kernel's buffer. Returns when to call it again.
std::uint64_t PushBridge::reassign_stalled(std::uint64_t now_ms) {
    if (subscriptions_) return kNeverMs;
    Window* oldest = nullptr;
    for (auto& [peer, window] : windows_) {
        if (window.undelivered.empty() || window.is_reassigned) continue;
        if (oldest == nullptr || window.waiting_since_ms < oldest->waiting_since_ms) oldest = &window;
    }
    if (oldest == nullptr) return kNeverMs;
    const std::uint64_t earliest_ms = oldest->waiting_since_ms + timeouts_.with_idle_peer_ms;
    const std::uint64_t due_ms = now_ms < earliest_ms ? earliest_ms : reassignment_due_ms(*oldest);
    if (now_ms < due_ms) return due_ms;
    oldest->is_reassigned = true;
    returned_.insert(returned_.begin(), oldest->undelivered.begin(), oldest->undelivered.end());
    ++stalled_peers_.count;
    stalled_peers_.last_cause =
        formatted("a peer has received nothing for {} s, so the other peers get its {} undelivered records too",
                  (now_ms - oldest->waiting_since_ms) / 1'000, oldest->undelivered.size());
    return now_ms;
}

std::uint64_t PushBridge::reassignment_due_ms(const Window& stalled) const {
    std::uint64_t due_ms = kNeverMs;
    const std::uint64_t timeout_ms = stalled.waiting_since_ms + timeouts_.with_busy_peer_ms;
    for (const auto& [peer, other] : windows_) {
        if (other.is_ending || other.is_reassigned) continue;
        if (other.undelivered.empty()) return stalled.waiting_since_ms + timeouts_.with_idle_peer_ms;
        if (other.waiting_since_ms >= timeout_ms) due_ms = timeout_ms;
    }
    return due_ms;
}

// True if it stopped at the limit for one poll.
bool PushBridge::send_available(std::uint64_t now_ms) {
    const std::size_t limit_bytes = memory_.limit_bytes(kMaxUndeliveredBytes);
    for (std::size_t records = 0, bytes = 0; records < kMaxRecordsPerPoll && bytes < kMaxBytesPerPoll; ++records) {
        const auto peer = choose_peer(limit_bytes);
        auto parcel = peer ? take_parcel(now_ms) : std::nullopt;
        if (!peer || !parcel) return false;
        if (!subscriptions_) last_peer_ = *peer;
        Window& window = windows_[*peer];
        if (!socket_.send(*peer, parcel->message)) {
            window.is_ending = true;
            returned_.push_front(std::move(*parcel));
            continue;
        }
        if (window.undelivered.empty()) window.waiting_since_ms = now_ms;
        bytes += parcel->message.size_bytes();
        window.bytes += parcel->message.cost_bytes();
        undelivered_bytes_ += parcel->message.cost_bytes();
        window.undelivered.push_back(std::move(*parcel));
    }
    return true;
}

// The next peer in turn whose window has capacity. An empty window always has, so stalled peers block no others.
std::optional<PeerId> PushBridge::choose_peer(std::size_t limit_bytes) {
    const std::vector<PeerId>& peers = receivers();
    const auto first = static_cast<std::size_t>(std::ranges::upper_bound(peers, last_peer_) - peers.begin());
    for (std::size_t i = 0; i < peers.size(); ++i) {
        const PeerId peer = peers[(first + i) % peers.size()];
        const Window& window = windows_[peer];
        if (window.is_ending || window.is_reassigned) continue;
        if (window.bytes == 0 || window.bytes + undelivered_bytes_ < limit_bytes) return peer;
        if (subscriptions_) break;
    }
    return std::nullopt;
}

std::optional<PushBridge::Parcel> PushBridge::take_parcel(std::uint64_t now_ms) {
    while (!returned_.empty()) {
        Parcel parcel = std::move(returned_.front());
        returned_.pop_front();
        if (group_.awaits_acknowledgement(parcel.ticket)) return parcel;
    }
    const ConsumedRecord* consumed = group_.next(now_ms);
    if (consumed == nullptr) return std::nullopt;
    return Parcel{consumed->ticket, message_of({}, consumed->record)};
}

BridgeStatus PushBridge::status() const {
    BridgeStatus status;
    status.records = delivered_records_;
    for (const auto& [peer, window] : windows_) status.pending_records += window.undelivered.size();
    status.discontinuities = {group_.counters().discontinuities, group_.counters().last_discontinuity};
    status.stalled_peers = stalled_peers_;
    status.stall = group_.stall();
    if (crowded_since_ms_)
        keep_oldest(status.stall, Stall{*crowded_since_ms_,
                                        "an entry with a group serves only the first of its subscribers; give each "
                                        "subscriber an entry and a group of its own"});
    const auto holds_commit = [this](const Parcel& each) { return group_.awaits_acknowledgement(each.ticket); };
    for (const auto& [peer, window] : windows_) {
        if (std::ranges::none_of(window.undelivered, holds_commit)) continue;
        keep_oldest(status.stall, Stall{window.waiting_since_ms,
                                        "a peer is not reading, and the group cannot commit beyond its records"});
    }
    return status;
}

}  // namespace sedge::gateway
