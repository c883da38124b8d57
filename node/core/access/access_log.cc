#include "node/core/access/access_log.h"

#include <utility>

namespace sedge::node {
namespace {

using AccessFields = std::vector<std::pair<std::string, std::string>>;

// No user has these names, because a name starts with a letter or a digit.
constexpr const char* kRemovedUser = "(removed)";
constexpr const char* kOtherUsers = "(others)";

const char* event_of(UserEdit::Kind kind) {
    switch (kind) {
        case UserEdit::Kind::add: return "user_added";
        case UserEdit::Kind::alter: return "user_altered";
        case UserEdit::Kind::remove: return "user_removed";
        case UserEdit::Kind::revoke: return "user_revoked";
        case UserEdit::Kind::add_permission: return "permission_added";
        case UserEdit::Kind::remove_permission: return "permission_removed";
    }
    return "";
}

// Says that a key or a password was set, but not to what: a client may have sent a secret key by mistake.
AccessFields fields_of(const UserEdit& edit) {
    AccessFields fields{{"user", edit.user}};
    if (edit.sets_key) fields.emplace_back("key", edit.key ? "set" : "none");
    if (edit.password) fields.emplace_back("password", edit.password->empty() ? "none" : "set");
    if (edit.keeps_old) fields.emplace_back("old_credential", *edit.keeps_old ? "kept" : "none");
    if (edit.quota.connections) fields.emplace_back("connections", std::to_string(*edit.quota.connections));
    if (edit.quota.bytes_in) fields.emplace_back("bytes_in", std::to_string(*edit.quota.bytes_in));
    if (edit.quota.bytes_out) fields.emplace_back("bytes_out", std::to_string(*edit.quota.bytes_out));
    if (!edit.permission.pattern.empty()) {
        fields.emplace_back("operation", to_string(edit.permission.operation));
        fields.emplace_back(to_string(edit.permission.resource), edit.permission.pattern);
        if (!edit.permission.key.empty()) fields.emplace_back("key", edit.permission.key);
    }
    return fields;
}

Remark access_line(std::string event, bool is_warning, AccessFields fields, const ConnectionId& client) {
    return {std::move(event), {}, false, is_warning, std::move(fields), client};
}

}  // namespace

std::string AccessLog::name_of(const ConnectionId& client) const {
    const std::string_view name = users_.name_of(client.principal);
    return std::string(name.empty() ? kRemovedUser : name);
}

void AccessLog::on_refusal(const ConnectionId& client, std::string_view request, std::string_view reason) {
    ++total_refusals_;
    std::string user = name_of(client);
    Tally& tally = refusals_[refusals_.size() < kMaxUsers || refusals_.contains(user) ? user : kOtherUsers];
    tally.last_client = client;
    if (++tally.events > kMaxRefusalsPerUser) return;
    out_.push_back(
        access_line("not_authorized", true, {{"user", std::move(user)}, {"request", std::string(request)}}, client));
    out_.back().reason = reason;
}

void AccessLog::on_change(const ConnectionId& client, const UserEdit& edit) {
    ++total_changes_;
    changes_.last_client = client;
    if (++changes_.events > kMaxChanges) return;
    AccessFields fields = fields_of(edit);
    fields.emplace_back("by", name_of(client));
    out_.push_back(access_line(event_of(edit.kind), false, std::move(fields), client));
}

void AccessLog::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    if (ends_ms_ == 0) {
        ends_ms_ = now.monotonic_ms + kIntervalMs;
        return;
    }
    ends_ms_ = 0;
    for (const auto& [user, tally] : std::exchange(refusals_, {})) {
        if (tally.events <= kMaxRefusalsPerUser) continue;
        const std::string count = std::to_string(tally.events - kMaxRefusalsPerUser);
        out_.push_back(access_line("not_authorized", true, {{"user", user}, {"not_logged", count}}, tally.last_client));
    }
    if (const Tally tally = std::exchange(changes_, {}); tally.events > kMaxChanges) {
        const std::string count = std::to_string(tally.events - kMaxChanges);
        out_.push_back(access_line("users_changed", false, {{"not_logged", count}, {"by", name_of(tally.last_client)}},
                                   tally.last_client));
    }
}

void AccessLog::add_metrics(std::vector<Metric>& out) const {
    add_gauge(out, "sedge_users", "Users of the mesh, as this node knows them", users_.all().size());
    add_counter(out, "sedge_user_changes_total", "Changes of users and permissions that were made through this node",
                total_changes_);
    add_counter(out, "sedge_not_authorized_total", "Requests refused for lack of a permission, also with acks=0",
                total_refusals_);
}

}  // namespace sedge::node
