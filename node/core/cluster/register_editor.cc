#include "node/core/cluster/register_editor.h"

#include <string>
#include <utility>

namespace sedge::node {

void RegisterEditor::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Edit edit, Done done,
                             std::string_view shard) {
    const std::string subject(subject_);
    Status status;
    if (!cluster_.has_majority(now))
        status = {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()};
    if (status.ok() && (proposals_.size() >= kMaxProposals || !responder_.accounts().begin_wait(from)))
        status = {ErrorCode::busy, "too many changes of " + subject + " wait for the voters; try again"};
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    const auto proposal = proposals_.emplace_back(std::make_shared<Proposal>(
        Proposal{from, correlation_id, now.monotonic_ms + cluster_.request_timeout_ms(), std::move(done)}));
    // The registers call it for each attempt, so its last call tells the outcome.
    auto change = [proposal, edit = std::move(edit)](const RegisterValue& current) -> std::optional<RegisterValue> {
        auto next = edit(current);
        proposal->status = next.ok() ? Status{} : next.status();
        if (!next.ok()) return std::nullopt;
        proposal->has_changed = proposal->has_changed || next->has_value();
        return std::move(next).value();
    };
    cluster_.change_register(
        now, RegisterKey(shard.empty() ? key_ : shard), std::move(change),
        [this, proposal](Now later, const RegisterValue&) {
            if (!proposal->is_over) finish(later, proposal);
        },
        std::shared_ptr<const bool>(proposal, &proposal->is_over));
}

void RegisterEditor::finish(Now now, const std::shared_ptr<Proposal>& proposal) {
    proposal->is_over = true;
    std::erase(proposals_, proposal);
    responder_.accounts().end_wait(proposal->from);
    if (proposal->status.ok()) return proposal->done(now, proposal->has_changed);
    responder_.reject(proposal->from, proposal->correlation_id, proposal->status);
}

// A change must not take effect hours later, when the voters return.
void RegisterEditor::on_tick(Now now) {
    while (!proposals_.empty() && proposals_.front()->deadline_ms <= now.monotonic_ms) {
        const std::shared_ptr<Proposal> overdue = proposals_.front();
        overdue->status = {ErrorCode::unconfirmed,
                           "a majority of the voters does not answer (see: sedge cluster health); the " +
                               std::string(subject_) + " may still be changed"};
        finish(now, overdue);
    }
}

}  // namespace sedge::node
