#include "node/gateway/zmq_plain/push_bridge.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace sedge::gateway {

PushBridge::PushBridge(RequestChannel& channel, PeerSocket& socket, GroupMembership::Options group, StartAt start)
    : socket_(socket), group_(channel, std::move(group), start) {}

std::uint64_t PushBridge::poll(std::uint64_t now_ms, std::uint64_t /*wall_ms*/) {
    for (const Delivery& delivery : socket_.take_deliveries()) on_delivery(delivery);
    const std::uint64_t idle_ms = update_activity(now_ms);
    const std::uint64_t send_ms = send_available(now_ms) ? now_ms : kNeverMs;
    return std::min({idle_ms, send_ms, group_.poll(now_ms)});
}

void PushBridge::on_delivery(const Delivery& delivery) {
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
    }
    if (!delivery.is_final) return;
    undelivered_bytes_ -= window.bytes;
    returned_.insert(returned_.begin(), std::make_move_iterator(window.undelivered.begin()),
                     std::make_move_iterator(window.undelivered.end()));
    windows_.erase(found);
}

// The grace period keeps a peer that reconnects from causing two rebalances.
std::uint64_t PushBridge::update_activity(std::uint64_t now_ms) {
    if (!socket_.peers().empty()) {
        idle_at_ms_.reset();
    } else if (!idle_at_ms_) {
        idle_at_ms_ = now_ms + kIdleMs;
    }
    const bool is_idle = idle_at_ms_ && now_ms >= *idle_at_ms_;
    group_.set_active(!is_idle);
    return is_idle ? kNeverMs : idle_at_ms_.value_or(kNeverMs);
}

// True if it stopped at the limit for one poll.
bool PushBridge::send_available(std::uint64_t now_ms) {
    for (std::size_t records = 0, bytes = 0; records < kMaxRecordsPerPoll && bytes < kMaxBytesPerPoll; ++records) {
        const auto peer = choose_peer();
        auto parcel = peer ? take_parcel(now_ms) : std::nullopt;
        if (!peer || !parcel) return false;
        last_peer_ = *peer;
        Window& window = windows_[*peer];
        if (!socket_.send(*peer, parcel->message)) {
            window.is_ending = true;
            returned_.push_front(std::move(*parcel));
            continue;
        }
        bytes += parcel->message.size_bytes();
        window.bytes += parcel->message.cost_bytes();
        undelivered_bytes_ += parcel->message.cost_bytes();
        window.undelivered.push_back(std::move(*parcel));
    }
    return true;
}

// The next peer in turn whose window has capacity. An empty window always has, so stalled peers block no others.
std::optional<PeerId> PushBridge::choose_peer() {
    const std::vector<PeerId>& peers = socket_.peers();
    const auto first = static_cast<std::size_t>(std::ranges::upper_bound(peers, last_peer_) - peers.begin());
    for (std::size_t i = 0; i < peers.size(); ++i) {
        const PeerId peer = peers[(first + i) % peers.size()];
        const Window& window = windows_[peer];
        if (!window.is_ending && (window.bytes == 0 || window.bytes + undelivered_bytes_ < kMaxUndeliveredBytes)) {
            return peer;
        }
    }
    return std::nullopt;
}

std::optional<PushBridge::Parcel> PushBridge::take_parcel(std::uint64_t now_ms) {
    while (!returned_.empty()) {
        Parcel parcel = std::move(returned_.front());
        returned_.pop_front();
        if (group_.is_current(parcel.ticket)) return parcel;
    }
    const ConsumedRecord* consumed = group_.next(now_ms);
    if (consumed == nullptr) return std::nullopt;
    return Parcel{consumed->ticket, OutgoingMessage(consumed->record)};
}

BridgeStatus PushBridge::status() const {
    BridgeStatus status;
    status.records = delivered_records_;
    for (const auto& [peer, window] : windows_) status.pending_records += window.undelivered.size();
    status.discontinuities = {group_.counters().discontinuities, group_.counters().last_discontinuity};
    status.stall = group_.stall();
    return status;
}

}  // namespace sedge::gateway
