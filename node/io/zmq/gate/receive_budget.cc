#include "node/io/zmq/gate/receive_budget.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "schema/support/to_size.h"

namespace sedge::node {
namespace {

// How far a read may go beyond the current frame. The bytes there may be empty frames, of which libzmq stores each in
// 64 bytes.
constexpr std::uint64_t kReadAheadBytes = 64u << 10, kReadAheadWhenFullBytes = 8u << 10;

}  // namespace

void ReceiveBudget::on_opened(ConnectionNumber number) {
    connections_.emplace(number, Connection{FrameScanner(limits_)});
}

void ReceiveBudget::on_closed(ConnectionNumber number) {
    Connection& connection = connections_.at(number);
    unfinished_cost_ -= connection.unfinished_cost();
    set_queued_cost(connection, 0);
    announced_bytes_ -= connection.scanner.announced_bytes();
    connections_.erase(number);
    std::erase(turns_, number);
}

// One message counts as half of the limit at most, so that a single slow sender does not stop the others.
bool ReceiveBudget::has_turn(ConnectionNumber number, std::uint64_t now_ms) {
    if (!std::ranges::contains(turns_, number)) connections_.at(turns_.emplace_back(number)).progress_ms = now_ms;
    std::uint64_t cost = 0;
    for (const ConnectionNumber each : turns_) {
        const Connection& sender = connections_.at(each);
        if (each == number || now_ms < sender.progress_ms + kStalledAfterMs)
            cost += std::min(sender.unfinished_cost() + sender.scanner.missing_bytes(), limits_.turn_cost / 2);
        if (each == number || cost > limits_.turn_cost) break;
    }
    return cost <= limits_.turn_cost;
}

std::size_t ReceiveBudget::allowance(ConnectionNumber number, std::uint64_t now_ms) {
    Connection& connection = connections_.at(number);
    const std::uint64_t missing_bytes = connection.scanner.missing_bytes();
    if (connection.is_rejected) return 0;
    // The memory of rejected connections is not free yet.
    if (unfinished_cost_ > limits_.unfinished_cost && connection.unfinished_cost() > kSmallCost) return 0;
    const bool is_large = limits_.turn_cost != 0 && unfinished_cost_ >= limits_.turnless_cost &&
                          connection.scanner.announced_bytes() > kSmallCost;
    if (is_large && !connection.scanner.follows_ping_size() && !has_turn(number, now_ms)) {
        connection.progress_ms = now_ms;
        return 0;
    }
    const std::uint64_t most_queued = memory_.limit_bytes(to_size(limits_.queued_cost));
    if (queued_cost_ < most_queued) return to_size(missing_bytes + kReadAheadBytes);
    // Half of the budget, divided among the connections with queued messages and one more.
    const std::uint64_t share = std::max(kSmallCost, most_queued / 2 / (connections_with_queue_ + 1));
    if (connection.queued_cost + connection.scanner.unfinished_cost() < share) {
        return to_size(std::min(missing_bytes + kReadAheadWhenFullBytes, kSmallCost));
    }
    // The time to live of a PING runs until libzmq has the next frame, and would end a connection that is held back.
    if (connection.scanner.follows_ping_size() && queued_cost_ < 2 * limits_.queued_cost)
        return to_size(std::clamp<std::uint64_t>(missing_bytes, kPingBytes, kSmallCost));
    connection.progress_ms = now_ms;  // the node is the slow side
    return 0;
}

template <class Scan>
std::vector<ReceiveBudget::Rejection> ReceiveBudget::account(ConnectionNumber number, Scan scan, std::uint64_t now_ms) {
    Connection& connection = connections_.at(number);
    FrameScanner& scanner = connection.scanner;
    const std::uint64_t cost_before = scanner.unfinished_cost();
    announced_bytes_ -= scanner.announced_bytes();
    const std::uint64_t finished_cost = scan(scanner);
    announced_bytes_ += scanner.announced_bytes();
    unfinished_cost_ = unfinished_cost_ - cost_before + scanner.unfinished_cost();
    if (cost_before / kSmallCost != scanner.unfinished_cost() / kSmallCost) connection.progress_ms = now_ms;

    if (finished_cost != 0) std::erase(turns_, number);
    auto rejections = enforce_limits(number, scanner.unfinished_cost(), now_ms);
    if (!connection.is_rejected) set_queued_cost(connection, connection.queued_cost + finished_cost);
    return rejections;
}

std::vector<ReceiveBudget::Rejection> ReceiveBudget::on_read(ConnectionNumber number, ByteView bytes,
                                                             std::uint64_t now_ms) {
    const auto scan = [bytes](FrameScanner& scanner) { return scanner.scan(bytes); };
    return account(number, scan, now_ms);
}

std::vector<ReceiveBudget::Rejection> ReceiveBudget::on_skipped(ConnectionNumber number, std::size_t size,
                                                                std::uint64_t now_ms) {
    const auto skip = [size](FrameScanner& scanner) { return scanner.skip(size); };
    return account(number, skip, now_ms);
}

// A delivered message proves that libzmq holds no undelivered frame any more: each was a part of it, or a heartbeat.
void ReceiveBudget::on_taken(ConnectionNumber number, std::uint64_t cost) {
    const auto found = connections_.find(number);
    if (found == connections_.end()) return;
    Connection& connection = found->second;
    cost -= std::min(cost, connection.undelivered_cost);
    unfinished_cost_ -= std::exchange(connection.undelivered_cost, 0);
    set_queued_cost(connection, connection.queued_cost - std::min(cost, connection.queued_cost));
}

std::vector<ReceiveBudget::Rejection> ReceiveBudget::on_undelivered(ConnectionNumber number, std::uint64_t cost,
                                                                    std::uint64_t now_ms) {
    Connection& connection = connections_.at(number);
    cost = std::min(cost, connection.queued_cost);
    set_queued_cost(connection, connection.queued_cost - cost);
    connection.undelivered_cost += cost;
    unfinished_cost_ += cost;
    return enforce_limits(number, connection.undelivered_cost, now_ms);
}

void ReceiveBudget::on_heartbeats(ConnectionNumber number, std::uint64_t pings) {
    Connection& connection = connections_.at(number);
    const std::uint64_t cost = pings * message_cost(kPingBytes + kCurveOverheadBytes, 1);
    const std::uint64_t undelivered = std::min(cost, connection.undelivered_cost);
    unfinished_cost_ -= connection.unfinished_cost();
    connection.undelivered_cost -= undelivered;
    if (limits_.is_send_only) connection.scanner.discount(cost);
    unfinished_cost_ += connection.unfinished_cost();
    set_queued_cost(connection, connection.queued_cost - std::min(cost - undelivered, connection.queued_cost));
}

void ReceiveBudget::set_queued_cost(Connection& connection, std::uint64_t cost) {
    if (connection.queued_cost != 0) --connections_with_queue_;
    if (cost != 0) ++connections_with_queue_;
    queued_cost_ = queued_cost_ - std::exchange(connection.queued_cost, cost) + cost;
    memory_.set_used(to_size(queued_cost_ + unfinished_cost_));
}

// `cost` is known to belong to one message of the connection.
std::vector<ReceiveBudget::Rejection> ReceiveBudget::enforce_limits(ConnectionNumber number, std::uint64_t cost,
                                                                    std::uint64_t now_ms) {
    Connection& connection = connections_.at(number);
    std::string_view reason = connection.scanner.violation();
    if (reason.empty() && cost > limits_.message_cost) reason = "a message is too large";
    std::vector<Rejection> rejections;
    if (!reason.empty() && !std::exchange(connection.is_rejected, true)) rejections.push_back({number, reason});
    if (unfinished_cost_ > limits_.unfinished_cost) reject_excess(rejections, now_ms);
    return rejections;
}

// Rejects stalled senders first and then those that have sent the least, so that the others can finish.
void ReceiveBudget::reject_excess(std::vector<Rejection>& rejections, std::uint64_t now_ms) {
    std::vector<std::tuple<bool, std::uint64_t, ConnectionNumber>> candidates;
    std::uint64_t remaining_cost = 0;
    for (const auto& [number, connection] : connections_) {
        if (connection.is_rejected) continue;
        const std::uint64_t cost = connection.unfinished_cost();
        remaining_cost += cost;
        if (cost > kSmallCost) candidates.emplace_back(now_ms < connection.progress_ms + kStalledAfterMs, cost, number);
    }
    std::ranges::sort(candidates);
    for (const auto& [is_progressing, cost, number] : candidates) {
        if (remaining_cost <= limits_.unfinished_cost) return;
        remaining_cost -= cost;
        connections_.at(number).is_rejected = true;
        rejections.push_back({number, "too many large messages are arriving at once"});
    }
}

}  // namespace sedge::node
