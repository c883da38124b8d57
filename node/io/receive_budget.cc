#include "node/io/receive_budget.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "schema/limits.h"

namespace sedge::node {

ReceiveBudget::ReceiveBudget(Limits limits, std::function<void(int)> hang_up) : limits_(limits), hang_up_(std::move(hang_up)) {}

void ReceiveBudget::on_closed(int fd) {
    if (const auto closed = connections_.extract(fd)) unfinished_bytes_ -= closed.mapped().meter.unfinished_bytes();
}

ReceiveBudget::Verdict ReceiveBudget::before_read(int fd, std::uint64_t now_ms) {
    const auto found = connections_.find(fd);
    if (found == connections_.end()) return Verdict::read;
    Connection& connection = found->second;
    if (connection.is_cut_off) return Verdict::cut_off;
    connection.last_ready_ms = now_ms;
    const std::uint64_t drain = drains_.load(std::memory_order_relaxed);
    queued_.forget_before(drain);
    connection.queued.forget_before(drain);

    if (queued_.bytes >= kQueuedAtMost * limits_.queued_bytes) return Verdict::wait;  // each new connection has a share again
    const std::uint64_t unfinished_bytes = connection.meter.unfinished_bytes();
    if (unfinished_bytes_ > limits_.unfinished_bytes && unfinished_bytes > kSmallBytes) return Verdict::wait;
    const std::uint64_t share_bytes = std::max(kSmallBytes, limits_.queued_bytes / connections_.size());
    const bool is_above_share = connection.queued.bytes + unfinished_bytes >= share_bytes;
    return queued_.bytes >= limits_.queued_bytes && is_above_share ? Verdict::wait : Verdict::read;
}

bool ReceiveBudget::on_read(int fd, ByteView bytes, std::uint64_t now_ms) {
    constexpr std::uint64_t kFramingBytes = limits::kMaxFramesPerMessage * (ZmtpMeter::kFrameCostBytes + ZmtpMeter::kReadCostBytes);
    const auto found = connections_.find(fd);
    if (found == connections_.end()) return true;
    Connection& connection = found->second;
    ZmtpMeter& meter = connection.meter;
    unfinished_bytes_ -= meter.unfinished_bytes();
    const std::uint64_t finished_bytes = meter.on_read(bytes);
    unfinished_bytes_ += meter.unfinished_bytes();
    connection.queued.bytes += finished_bytes;
    queued_.bytes += finished_bytes;
    if (meter.is_refused() || meter.unfinished_bytes() > limits_.message_bytes + kFramingBytes) cut_off(fd, connection);
    if (unfinished_bytes_ > limits_.unfinished_bytes) bound_unfinished(now_ms);
    return !connection.is_cut_off;
}

void ReceiveBudget::cut_off(int fd, Connection& connection) {
    connection.is_cut_off = true;
    cut_off_.fetch_add(1, std::memory_order_relaxed);
    hang_up_(fd);
}

// First those who have come to a halt, then those who have sent least, so that others do finish.
void ReceiveBudget::bound_unfinished(std::uint64_t now_ms) {
    std::vector<std::tuple<bool, std::uint64_t, int>> candidates;
    std::uint64_t staying_bytes = 0;
    for (const auto& [fd, connection] : connections_) {
        if (connection.is_cut_off) continue;
        const std::uint64_t bytes = connection.meter.unfinished_bytes();
        staying_bytes += bytes;
        if (bytes > kSmallBytes) candidates.emplace_back(now_ms < connection.last_ready_ms + kHaltedAfterMs, bytes, fd);
    }
    std::sort(candidates.begin(), candidates.end());
    for (const auto& [goes_on, bytes, fd] : candidates) {
        if (staying_bytes <= limits_.unfinished_bytes) return;
        staying_bytes -= bytes;
        cut_off(fd, connections_.at(fd));
    }
}

}  // namespace sedge::node
