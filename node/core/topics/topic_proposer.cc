#include "node/core/topics/topic_proposer.h"

#include <utility>

#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"

namespace sedge::node {
namespace {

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
    cluster_.change_register(
        now, topic_key(proposal.topic),
        [change = std::move(proposal.change)](const RegisterValue& current) -> std::optional<RegisterValue> {
            const Value next = change(decode_if_written(current));
            return next ? std::optional(encode_topic_register(*next)) : std::nullopt;
        },
        [this, from, is_over, then = std::move(proposal.then)](Now later, const RegisterValue& chosen) {
            if (std::exchange(*is_over, true)) return;
            responder_.accounts().end_wait(from);
            then(later, decode_if_written(chosen));
        },
        is_over);
}

// Nothing is decided without a majority of the voters. A client's change must not happen hours later, when they return.
void TopicProposer::on_tick(Now now) {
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
