#include "node/io/quota/fetch_queue.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

constexpr std::uint64_t kStallGraceMs = 500;
constexpr std::uint64_t kStallMsPerSecondOfRate = 2'000;
// Framing and small responses use the rate too. An estimate without them would let a backlog grow.
constexpr std::size_t kOverheadDivisor = 16;

}  // namespace

template <class Request>
void FetchQueue::remember(const ConnectionId& from, std::uint64_t correlation_id, Request repeat) {
    const auto [added, is_new] = connections_[from].fetches.try_emplace(correlation_id);
    if (!is_new) return;  // the client breaks the protocol, and cannot tell the two responses apart anyway
    ++size_;
    // A repeated fetch is known to find records. A smaller response reaches the client sooner.
    repeat.max_wait_ms = 0;
    repeat.max_bytes = static_cast<std::uint32_t>(std::min<std::size_t>(repeat.max_bytes, window_bytes()));
    encode_request(correlation_id, repeat, added->second.repeat);
    request_bytes_ += added->second.repeat.size();
}

void FetchQueue::on_fetch(const ConnectionId& from, std::uint64_t correlation_id, const FetchRequest& fetch) {
    remember(from, correlation_id, fetch);
}

void FetchQueue::on_fetch(const ConnectionId& from, std::uint64_t correlation_id, const FetchManyRequest& fetch) {
    remember(from, correlation_id, fetch);
}

bool FetchQueue::on_response(const ConnectionId& to, std::uint64_t correlation_id, std::size_t bytes,
                             std::uint64_t now_ms) {
    const auto entry = connections_.try_emplace(to).first;
    Connection& connection = entry->second;
    const auto fetch = connection.fetches.find(correlation_id);
    const bool is_queued = std::ranges::find(connection.waiting, correlation_id) != connection.waiting.end();
    if (fetch != connection.fetches.end() && !is_queued) {
        if (fetch->second.discarded_bytes == 0 && must_wait(connection, bytes, now_ms)) {
            fetch->second.discarded_bytes = bytes;
            if (connection.waiting.empty()) turns_.push_back(entry);
            connection.waiting.push_back(correlation_id);
            return false;
        }
        connection.reserved_bytes -= fetch->second.discarded_bytes;
        request_bytes_ -= fetch->second.repeat.size();
        connection.fetches.erase(fetch);
        --size_;
    }
    on_sent(connection, bytes, now_ms);
    forget_if_idle(entry);
    return true;
}

bool FetchQueue::must_wait(const Connection& connection, std::size_t bytes, std::uint64_t now_ms) const {
    if (rate_ == 0 || bytes <= kSmallResponseBytes) return false;
    const auto has_turn = [now_ms](Connections::iterator other) { return !other->second.is_stalled(now_ms); };
    return connection.is_stalled(now_ms) || std::ranges::any_of(turns_, has_turn) ||
           used_window_bytes(now_ms) + bytes > window_bytes();
}

void FetchQueue::on_sent(Connection& connection, std::size_t bytes, std::uint64_t now_ms) {
    connection.unsent_bytes += bytes;
    if (rate_ == 0 || bytes <= kSmallResponseBytes) return;
    connection.bulk_bytes = 0;
    const std::size_t sharing_bytes = used_window_bytes(now_ms) + connection.unsent_bytes;
    connection.bulk_bytes = connection.unsent_bytes;
    connection.stalled_at_ms = now_ms + kStallGraceMs + sharing_bytes * kStallMsPerSecondOfRate / rate_;
}

void FetchQueue::on_taken(const ConnectionId& to, std::size_t bytes) {
    const auto entry = connections_.find(to);
    if (entry == connections_.end()) return;
    Connection& connection = entry->second;
    connection.unsent_bytes -= std::min(bytes, connection.unsent_bytes);
    connection.bulk_bytes -= std::min(bytes, connection.bulk_bytes);
    forget_if_idle(entry);
}

void FetchQueue::on_untracked(const ConnectionId& to, std::size_t bytes, std::uint64_t now_ms) {
    on_taken(to, bytes);
    if (bytes <= kSmallResponseBytes) return;
    untracked_bytes_ = untracked_bytes(now_ms) + bytes + bytes / kOverheadDivisor;
    untracked_ms_ = now_ms;
}

std::size_t FetchQueue::untracked_bytes(std::uint64_t now_ms) const {
    const std::uint64_t elapsed_ms = std::max(now_ms, untracked_ms_) - untracked_ms_;
    const double sent_bytes = static_cast<double>(rate_) * static_cast<double>(elapsed_ms) / 1e3;
    if (rate_ == 0 || sent_bytes >= static_cast<double>(untracked_bytes_)) return 0;
    return untracked_bytes_ - static_cast<std::size_t>(sent_bytes);
}

std::optional<FetchQueue::Repeat> FetchQueue::next_repeat(std::uint64_t now_ms) {
    if (untracked_bytes(now_ms) == 0) untracked_bytes_ = 0;
    if (turns_.empty() || (rate_ != 0 && used_window_bytes(now_ms) >= window_bytes())) return std::nullopt;
    const auto turn = std::ranges::find_if(
        turns_, [&](Connections::iterator each) { return rate_ == 0 || !each->second.is_stalled(now_ms); });
    if (turn == turns_.end()) return std::nullopt;
    const Connections::iterator entry = *turn;
    turns_.erase(turn);
    Connection& connection = entry->second;
    Fetch& fetch = connection.fetches.at(connection.waiting.front());
    connection.waiting.pop_front();
    if (!connection.waiting.empty()) turns_.push_back(entry);
    connection.reserved_bytes += fetch.discarded_bytes;
    request_bytes_ -= fetch.repeat.size();
    return Repeat{entry->first, std::exchange(fetch.repeat, {})};
}

std::size_t FetchQueue::window_bytes() const {
    if (rate_ == 0) return kMaxWindowBytes;
    return static_cast<std::size_t>(std::clamp<std::uint64_t>(rate_, kMinWindowBytes, kMaxWindowBytes));
}

std::size_t FetchQueue::used_window_bytes(std::uint64_t now_ms) const {
    std::size_t bytes = untracked_bytes(now_ms);
    for (const auto& [id, connection] : connections_) {
        bytes += connection.reserved_bytes + (connection.is_stalled(now_ms) ? 0 : connection.bulk_bytes);
    }
    return bytes;
}

void FetchQueue::forget_if_idle(Connections::iterator connection) {
    if (connection->second.fetches.empty() && connection->second.unsent_bytes == 0) connections_.erase(connection);
}

}  // namespace sedge::node
