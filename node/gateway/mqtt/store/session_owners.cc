#include "node/gateway/mqtt/store/session_owners.h"

#include <cassert>

namespace sedge::gateway::mqtt {

SessionOwners::SessionOwners(EngineContext& context, SessionTable& table)
    : context_(context), table_(table), list_call_(context.channel), voters_call_(context.channel) {
    table.add_listener([this](const SessionKey& key, bool /*is_tombstone*/) { on_record(key); });
}

// --- What is known ---

SessionOwners::Match SessionOwners::match(const SessionTerms& terms) {
    if (!is_stored_user(terms.user)) return Match::same;
    wants_list_ = true;
    if (!is_listed_) return Match::pending;
    const auto found = listed_.find(terms.user);
    if (found == listed_.end()) return Match::absent;
    if (terms.user_id == kUnknownUserId) seen_.insert(terms.user);
    return may_be_same_user(terms.user_id, found->second) ? Match::same : Match::namesake;
}

bool SessionOwners::is_in_doubt(std::string_view id, const SessionTerms& terms) {
    const Match found = match(terms);
    if (found == Match::pending || found == Match::same) return found == Match::pending;
    const auto orphan = orphans_.find(id);
    return orphan == orphans_.end() || orphan->second != tenure_of(id, terms);
}

bool SessionOwners::is_orphan(std::string_view id) const {
    const auto found = orphans_.find(id);
    if (found == orphans_.end()) return false;
    if (found->second.has_existed) return true;
    const bool is_full = table_.client_sessions() >= context_.options.max_sessions || !table_.has_capacity();
    return is_full && is_listed_ && !listed_.contains(found->second.user);
}

SessionOwners::Tenure SessionOwners::tenure_of(std::string_view id, const SessionTerms& terms) const {
    const SessionRow* row = table_.state_row(id);
    return {row == nullptr ? SessionBallot() : row->ballot, terms.user, terms.user_id,
            terms.user_id != kUnknownUserId || seen_.contains(terms.user)};
}

// Only those of a stored user are worth decoding.
SessionTerms SessionOwners::terms_of(std::string_view id) const {
    const SessionRow* row = table_.state_row(id);
    if (row == nullptr || !is_stored_user(row->header().user)) return {};
    return table_.state(id).value_or(StoredSession()).terms;
}

// --- Events ---

void SessionOwners::on_access_changed() {
    list_call_.cancel();
    listed_.clear();
    is_listed_ = false;
}

void SessionOwners::on_record(const SessionKey& key) {
    const SessionTerms terms = terms_of(key.id);
    if (const auto orphan = orphans_.find(key.id);
        orphan != orphans_.end() && orphan->second != tenure_of(key.id, terms)) {
        const std::string user = orphan->second.user;
        orphans_.erase(orphan);
        // A restore may bring sessions of that name back before their user.
        if (!table_.users().contains(user)) seen_.erase(user);
    }
    if (is_in_doubt(key.id, terms)) may_have_doubts_ = true;
}

void SessionOwners::poll() {
    if (wants_list_ && !is_listed_ && !list_call_.is_pending() && context_.is_due(list_retry_.due_ms())) {
        const std::string after = listed_.empty() ? std::string() : listed_.rbegin()->first;
        list_call_.start(ListUsersRequest{.after = after, .with_ids = true},
                         [this](const Reply& reply) { on_page(reply); });
    }
    if (may_have_doubts_ && is_listed_ && doubts_.empty()) collect_doubts();
    if (doubts_.empty() || voters_call_.is_pending() || !context_.is_due(voters_retry_.due_ms())) return;
    voters_call_.start(ListUsersRequest{.user = doubts_.begin()->first, .with_ids = true},
                       [this](const Reply& reply) { on_verdict(reply); }, {}, {.asks_voters = true});
}

void SessionOwners::on_page(const Reply& reply) {
    if (const ErrorResponse* error = reply.error())
        return context_.on_failure(list_retry_, "list the users", error->status);
    list_retry_.on_success();
    const auto& page = std::get<ListUsersResponse>(reply.body);
    assert(page.ids.size() == page.users.size());
    for (std::size_t i = 0; i < page.users.size(); ++i) listed_.emplace(page.users[i].name, page.ids[i]);
    if (page.more && !page.users.empty()) return;
    is_listed_ = may_have_doubts_ = true;
    context_.tasks.wake_waiting();
}

// --- Asking the voters ---

void SessionOwners::collect_doubts() {
    may_have_doubts_ = false;
    std::erase_if(seen_, [this](const std::string& user) { return !table_.users().contains(user); });
    for (const auto& [id, rows] : table_.sessions()) {
        const SessionTerms terms = terms_of(id);
        if (is_in_doubt(id, terms)) doubts_[terms.user].emplace_back(id, tenure_of(id, terms));
    }
}

// The node responds only once it agrees with the voters. If they know the user, its list is about to change.
void SessionOwners::on_verdict(const Reply& reply) {
    const ErrorResponse* error = reply.error();
    if (error != nullptr && error->status.code != ErrorCode::unknown_user)
        return context_.on_failure(voters_retry_, "ask the voters for a user", error->status);
    voters_retry_.on_success();
    const auto* present = std::get_if<ListUsersResponse>(&reply.body);
    const auto judged = doubts_.extract(doubts_.begin());
    for (const auto& [id, tenure] : judged.mapped()) {
        const bool is_removed = present == nullptr || !may_be_same_user(tenure.user_id, present->ids.at(0));
        if (is_removed && tenure == tenure_of(id, terms_of(id))) orphans_.insert_or_assign(id, tenure);
    }
    context_.tasks.wake_waiting();
}

}  // namespace sedge::gateway::mqtt
