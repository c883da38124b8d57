#include "node/core/topics/topic_proposer.h"

#include <algorithm>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"

namespace sedge::node {
namespace {

// Gossip makes a member tick more often than this.
constexpr std::uint64_t kLongPauseMs = 1'500;

TopicProposer::Value decode_if_written(const RegisterValue& value) {
    return value.empty() ? std::nullopt : decode_topic_register(value);
}

}  // namespace

void TopicProposer::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Proposal proposal) {
    if (!cluster_.has_majority(now))
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()});
    if (!responder_.accounts().begin_wait(from))
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::busy, "too many requests wait; wait for their answers first"});
    const auto is_over = std::make_shared<bool>(false);
    pending_.push_back(
        {from, correlation_id, now.monotonic_ms + cluster_.request_timeout_ms(), is_over, proposal.new_partitions});
    const auto change = [edit = std::move(proposal.change)](const RegisterValue& current) {
        const Value next = edit(decode_if_written(current));
        return next ? std::optional(encode_topic_register(*next)) : std::nullopt;
    };
    const auto finish = [this, from, is_over, then = std::move(proposal.then)](Now later, const RegisterValue& chosen) {
        if (std::exchange(*is_over, true)) return;
        responder_.accounts().end_wait(from);
        then(later, decode_if_written(chosen));
    };
    const auto begin = [this, key = topic_key(proposal.topic), change, finish, is_over](Now later) {
        cluster_.change_register(later, key, change, finish, is_over);
    };
    notice_pause(now);
    const bool places_replicas = proposal.new_partitions != 0 || proposal.is_move;
    places_replicas&& confirmed_pauses_ < pauses_ ? confirm_retirements(now, pending_.back(), begin) : begin(now);
}

void TopicProposer::notice_pause(Now now) {
    const std::uint64_t before_ms = std::exchange(ran_ms_, now.monotonic_ms);
    const bool may_have_been_dead = before_ms != 0 && now.monotonic_ms > before_ms + kLongPauseMs;
    if (may_have_been_dead && !cluster_.is_alone()) ++pauses_;
}

// A retirement does not wait for the word of a node that seems dead. After a pause, that node serves its queued
// requests before it hears any gossip, and would place replicas on a node that counts as drained.
void TopicProposer::confirm_retirements(Now now, const Pending& pending, const std::function<void(Now)>& then) {
    const auto on_read = [this, pending, then, pauses = pauses_, planned_with = cluster_.membership().retirements()](
                             Now later, const RegisterValue& value) {
        if (*pending.is_over) return;
        confirmed_pauses_ = std::max(confirmed_pauses_, pauses);
        if (decode_retirements(value) == planned_with) return then(later);
        *pending.is_over = true;
        responder_.accounts().end_wait(pending.from);
        responder_.reject(pending.from, pending.correlation_id,
                          {ErrorCode::busy,
                           "nothing was changed: the node was paused, and has missed that a node is "
                           "drained or removed; try again"});
    };
    cluster_.read_register(now, RegisterKey(kRetirementsKey), on_read, pending.is_over);
}

// Nothing is decided without a majority of the voters. A client's change must not happen hours later, when they return.
void TopicProposer::on_tick(Now now) {
    notice_pause(now);
    for (; !pending_.empty(); pending_.pop_front()) {
        const Pending& oldest = pending_.front();
        if (!*oldest.is_over && oldest.deadline_ms > now.monotonic_ms) return;
        if (std::exchange(*oldest.is_over, true)) continue;
        responder_.accounts().end_wait(oldest.from);
        responder_.reject(
            oldest.from, oldest.correlation_id,
            {ErrorCode::unconfirmed,
             "a majority of the voters does not answer (see: sedge cluster health); the topic may still be changed"});
    }
}

TopicProposer::Totals TopicProposer::being_created() const {
    Totals totals;
    for (const Pending& each : pending_) {
        if (*each.is_over || each.new_partitions == 0) continue;
        ++totals.topics;
        totals.partitions += each.new_partitions;
    }
    return totals;
}

}  // namespace sedge::node
