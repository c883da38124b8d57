#include "node/io/zmq/receive_budget.h"

#include <algorithm>
#include <tuple>

#include "schema/limits.h"

namespace sedge::node {

void ReceiveBudget::on_opened(int fd, Origin origin) {
    const std::lock_guard lock(mutex_);
    connections_.emplace(fd, Connection{origin});
}

void ReceiveBudget::on_closed(int fd) {
    const std::lock_guard lock(mutex_);
    if (const auto closed = connections_.extract(fd)) {
        unfinished_bytes_ -= closed.mapped().meter.unfinished_bytes();
        announced_bytes_ -= closed.mapped().meter.announced_bytes();
    }
    if (const auto queued = queued_by_.extract(fd)) left_behind_bytes_ += queued.mapped();
}

// --- Reading ---

ReceiveBudget::Verdict ReceiveBudget::before_read(int fd, std::uint64_t now_ms) {
    const std::lock_guard lock(mutex_);
    const auto found = connections_.find(fd);
    if (found == connections_.end()) return Verdict::read;
    const Verdict verdict = verdict_on(fd, found->second);
    if (verdict == Verdict::wait && queued_bytes_ >= limits_.queued_bytes) found->second.progress_ms = now_ms;  // it is the node that halts
    return verdict;
}

ReceiveBudget::Verdict ReceiveBudget::verdict_on(int fd, const Connection& connection) const {
    if (connection.is_cut_off) return Verdict::cut_off;
    if (connection.origin == Origin::dialled) return Verdict::read;
    const std::uint64_t unfinished_bytes = connection.meter.unfinished_bytes();
    if (unfinished_bytes_ > limits_.unfinished_bytes && unfinished_bytes > kSmallBytes) return Verdict::wait;
    if (queued_bytes_ < limits_.queued_bytes) return Verdict::read;
    if (left_behind_bytes_ >= limits_.queued_bytes && connection.meter.is_in_handshake()) return Verdict::wait;  // it would have a share again
    const auto queued = queued_by_.find(fd);
    const std::uint64_t own_bytes = unfinished_bytes + (queued == queued_by_.end() ? 0 : queued->second);
    // Of half the budget, among those who wait and one more.
    const std::uint64_t share_bytes = std::max(kSmallBytes, limits_.queued_bytes / 2 / (queued_by_.size() + 1));
    return own_bytes < share_bytes ? Verdict::read_little : Verdict::wait;
}

std::vector<int> ReceiveBudget::on_read(int fd, MutableBytes bytes, std::uint64_t now_ms) {
    const std::lock_guard lock(mutex_);
    const auto found = connections_.find(fd);
    if (found == connections_.end()) return {};
    Connection& connection = found->second;
    const std::uint64_t before_bytes = connection.meter.unfinished_bytes();
    announced_bytes_ -= connection.meter.announced_bytes();
    const std::uint64_t finished_bytes = connection.meter.on_read(bytes);
    announced_bytes_ += connection.meter.announced_bytes();
    const std::uint64_t after_bytes = connection.meter.unfinished_bytes();
    unfinished_bytes_ = unfinished_bytes_ - before_bytes + after_bytes;
    if (before_bytes / kSmallBytes != after_bytes / kSmallBytes) connection.progress_ms = now_ms;

    const bool is_too_large = after_bytes > limits_.message_bytes + limits::kMaxFramesPerMessage * ZmtpMeter::kFrameCostBytes;
    const bool is_unasked = connection.origin == Origin::dialled && finished_bytes + after_bytes != 0;
    connection.is_cut_off = connection.meter.is_refused() || is_too_large || is_unasked;
    std::vector<int> cut_off;
    if (connection.is_cut_off) cut_off.push_back(fd);
    if (unfinished_bytes_ > limits_.unfinished_bytes) add_those_in_excess(cut_off, now_ms);
    connections_cut_off_ += cut_off.size();
    if (finished_bytes != 0 && !connection.is_cut_off) {
        queued_by_[fd] += finished_bytes;
        queued_bytes_ += finished_bytes;
    }
    return cut_off;
}

// First those who have come to a halt, then those who have sent least, so that others do finish.
void ReceiveBudget::add_those_in_excess(std::vector<int>& cut_off, std::uint64_t now_ms) {
    std::vector<std::tuple<bool, std::uint64_t, int>> candidates;
    std::uint64_t staying_bytes = 0;
    for (const auto& [fd, connection] : connections_) {
        if (connection.is_cut_off) continue;
        const std::uint64_t bytes = connection.meter.unfinished_bytes();
        staying_bytes += bytes;
        if (bytes > kSmallBytes) candidates.emplace_back(now_ms < connection.progress_ms + kHaltedAfterMs, bytes, fd);
    }
    std::sort(candidates.begin(), candidates.end());
    for (const auto& [goes_on, bytes, fd] : candidates) {
        if (staying_bytes <= limits_.unfinished_bytes) return;
        staying_bytes -= bytes;
        connections_.at(fd).is_cut_off = true;
        cut_off.push_back(fd);
    }
}

std::uint64_t ReceiveBudget::announced_bytes() const {
    const std::lock_guard lock(mutex_);
    return announced_bytes_;
}

std::uint64_t ReceiveBudget::connections_cut_off() const {
    const std::lock_guard lock(mutex_);
    return connections_cut_off_;
}

// --- Taking ---

// A descriptor may be another connection's by now. That one gets the credit then, and the sum is right all the same.
void ReceiveBudget::on_taken(int fd, std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    queued_bytes_ -= std::min(bytes, queued_bytes_);
    const auto queued = queued_by_.find(fd);
    std::uint64_t& owed_bytes = queued == queued_by_.end() ? left_behind_bytes_ : queued->second;
    owed_bytes -= std::min(bytes, owed_bytes);
    if (queued != queued_by_.end() && owed_bytes == 0) queued_by_.erase(queued);
}

void ReceiveBudget::on_drained() {
    const std::lock_guard lock(mutex_);
    queued_by_.clear();
    queued_bytes_ = left_behind_bytes_ = 0;
}

}  // namespace sedge::node
