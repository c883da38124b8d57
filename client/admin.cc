#include "client/admin.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <atomic>
#include <mutex>

#include "client/consume/commit_size.h"
#include "client/net/connection.h"
#include "client/consume/start_offsets.h"

namespace sedge {
namespace {

// A description may be a megabyte, and a node keeps only so many unread responses for one connection.
constexpr std::size_t kDescriptionsAtOnce = 64;

std::vector<std::pair<std::string_view, std::string_view>> views(const TopicConfig& config) {
    std::vector<std::pair<std::string_view, std::string_view>> out;
    for (const auto& [key, value] : config) out.emplace_back(key, value);
    return out;
}

}  // namespace

class Admin::Impl {
  public:
    Impl(ConnectOptions connect, std::uint32_t timeout_ms) : timeout_ms_(timeout_ms), connection_(std::move(connect)) {}

    template <class Answer>
    Result<Answer> ask(const RequestBody& request, bool* retried_blindly = nullptr) {
        return answer_in<Answer>(connection_.call_until(request, timeout_ms_, retried_blindly));
    }

    // Once the mesh has stopped answering, the remaining names fail at once instead of each waiting for the time-out.
    template <class Request, class Answer>
    std::vector<Result<Answer>> ask_about_each(const std::vector<std::string>& names) {
        std::vector<Result<Answer>> answers;
        while (answers.size() < names.size()) {
            std::vector<RequestBody> requests;
            for (std::size_t i = answers.size(); i < names.size() && requests.size() < kDescriptionsAtOnce; ++i) requests.emplace_back(Request{names[i]});
            bool is_hopeless = true;
            for (Reply& reply : connection_.call_all_until(requests, timeout_ms_)) {
                is_hopeless = is_hopeless && is_retriable(reply.status.code);
                answers.push_back(answer_in<Answer>(std::move(reply)));
            }
            if (is_hopeless) answers.resize(names.size(), Status(answers.back().status()));
        }
        return answers;
    }

    Result<TopicInfo> ask_topic(const RequestBody& request, bool* retried_blindly = nullptr) {
        auto answer = ask<TopicResponse>(request, retried_blindly);
        if (!answer.ok()) return answer.status();
        return std::move(answer->topic);
    }

    Result<UserResponse> change_user(const RequestBody& request) {
        bool is_maybe_changed = false;
        Reply reply = connection_.call_until(request, timeout_ms_, &is_maybe_changed);
        is_maybe_changed = is_maybe_changed || reply.maybe_done || is_maybe_done(reply.status.code);
        auto answer = answer_in<UserResponse>(std::move(reply));
        if (!is_maybe_changed) return answer;
        // The mesh accepts a repeated change, so user_exists shows that no attempt made it.
        if (!answer.ok()) return answer.status().code == ErrorCode::user_exists ? answer.status() : Status{ErrorCode::unconfirmed, answer.status().message};
        // The attempt whose response was lost has probably made the change. But a mistyped removal must not pass for a revocation.
        if (!std::holds_alternative<RemovePermissionRequest>(request)) answer->changed = true;
        return answer;
    }

    Result<LinkResponse> change_link(const RequestBody& request) {
        bool is_maybe_changed = false;
        auto answer = ask<LinkResponse>(request, &is_maybe_changed);
        if (answer.ok() && is_maybe_changed) answer->changed = true;  // probably by the attempt whose response was lost
        return answer;
    }

    Result<Offset> ask_offset(const RequestBody& request) {
        const auto answer = ask<ListOffsetsResponse>(request);
        if (!answer.ok()) return answer.status();
        return answer->offset;
    }

    std::vector<Result<Offset>> ask_starts(const std::vector<Assignment>& assignments, bool from_any_replica, Isolation isolation) {
        std::string node;
        auto starts = start_offsets(connection_, assignments, timeout_ms_, &node, from_any_replica, isolation);
        if (!node.empty()) remember(node);
        return starts;
    }

    std::atomic<bool> any_replica = false;

    std::string last_node() const {
        const std::lock_guard lock(mutex_);
        return last_node_;
    }

  private:
    template <class Answer>
    Result<Answer> answer_in(Reply reply) {
        remember(reply.node);
        if (!reply.status.ok()) return std::move(reply.status);
        if (auto* answer = std::get_if<Answer>(&reply.body)) return std::move(*answer);
        return Status{ErrorCode::bad_request, "the node's answer makes no sense"};
    }

    void remember(const std::string& node) {
        const std::lock_guard lock(mutex_);
        last_node_ = node;
    }

    const std::uint32_t timeout_ms_;
    mutable std::mutex mutex_;
    std::string last_node_;
    Connection connection_;
};

struct AdminAccess {
    template <class Answer>
    static Result<Answer> ask(Admin& admin, const RequestBody& request) {
        return admin.impl_->ask<Answer>(request);
    }
};

Admin::Admin(ConnectOptions connect, std::uint32_t timeout_ms)
    : impl_(std::make_unique<Impl>(std::move(connect), timeout_ms)) {}
Admin::~Admin() = default;

Result<TopicInfo> Admin::create_topic(const NewTopic& topic) {
    bool retried_blindly = false;
    auto made = impl_->ask_topic(CreateTopicRequest{topic.name, topic.partitions, topic.replicas, views(topic.config)}, &retried_blindly);
    if (made.ok() || made.status().code != ErrorCode::topic_exists || !retried_blindly) return made;
    // An attempt whose answer was lost may be the one that made it, if it is what was asked for.
    auto there = describe_topic(topic.name);
    const bool is_it = there.ok() && there->partitions.size() == topic.partitions &&
                       (topic.replicas == kDefaultReplicas || there->partitions.front().replicas.size() == topic.replicas);
    return is_it ? there : made;
}

Result<TopicInfo> Admin::alter_topic(std::string_view name, const TopicConfig& config) {
    return impl_->ask_topic(AlterTopicRequest{name, views(config)});
}

Status Admin::delete_topic(std::string_view name) {
    bool retried_blindly = false;
    const auto gone = impl_->ask<DeleteTopicResponse>(DeleteTopicRequest{name}, &retried_blindly);
    if (gone.ok() || (retried_blindly && gone.status().code == ErrorCode::unknown_topic)) return {};
    return gone.status();
}

Result<std::vector<RecoveredPartition>> Admin::recover_topic(std::string_view name, std::optional<PartitionIndex> partition, bool damaged) {
    auto answer = impl_->ask<RecoverTopicResponse>(RecoverTopicRequest{name, partition, true, damaged});
    if (!answer.ok()) return answer.status();
    return std::move(answer->partitions);
}

Result<TopicInfo> Admin::describe_topic(std::string_view name) { return impl_->ask_topic(DescribeTopicRequest{name}); }

Result<TopicInfo> Admin::describe_topic_for(Operation operation, std::string_view name) { return impl_->ask_topic(DescribeTopicRequest{name, operation}); }

std::vector<Result<TopicInfo>> Admin::describe_topics(const std::vector<std::string>& names) {
    std::vector<Result<TopicInfo>> topics;
    for (auto& answer : impl_->ask_about_each<DescribeTopicRequest, TopicResponse>(names))
        topics.push_back(answer.ok() ? Result<TopicInfo>(std::move(answer->topic)) : Result<TopicInfo>(answer.status()));
    return topics;
}

Result<std::vector<TopicInfo>> Admin::list_topics() {
    // In pages, since all topics of a large mesh do not fit one frame.
    std::vector<TopicInfo> topics;
    for (bool has_more = true; has_more;) {
        const std::string after = topics.empty() ? std::string() : topics.back().name;
        MetadataRequest request;
        request.after = after;
        auto page = impl_->ask<MetadataResponse>(request);
        if (!page.ok()) return page.status();
        has_more = page->more && !page->topics.empty() && page->topics.back().name > after;
        std::move(page->topics.begin(), page->topics.end(), std::back_inserter(topics));
    }
    std::sort(topics.begin(), topics.end(), [](const TopicInfo& a, const TopicInfo& b) { return a.name < b.name; });
    return topics;
}

Result<std::vector<GroupSummary>> Admin::list_groups() {
    auto answer = impl_->ask<ListGroupsResponse>(ListGroupsRequest{});
    if (!answer.ok()) return answer.status();
    return std::move(answer->groups);
}

Result<DescribeGroupResponse> Admin::describe_group(std::string_view group) { return impl_->ask<DescribeGroupResponse>(DescribeGroupRequest{group}); }

std::vector<Result<DescribeGroupResponse>> Admin::describe_groups(const std::vector<std::string>& groups) {
    return impl_->ask_about_each<DescribeGroupRequest, DescribeGroupResponse>(groups);
}

Status Admin::seek_group(std::string_view group, const std::vector<CommittedOffset>& offsets) {
    CommitOffsetsRequest request;
    request.group = group;
    request.rewind = true;
    std::size_t most = limits::kMaxCommittedAtOnce;
    for (const auto& each : offsets) most = std::min(most, most_offsets_per_commit(each.topic));
    if (std::ranges::any_of(offsets, [](const auto& each) { return !each.metadata.empty(); })) most = kOffsetsWithMetadataPerCommit;
    auto next = offsets.begin();
    do {
        request.offsets.clear();
        for (; next != offsets.end() && request.offsets.size() < most; ++next) request.offsets.push_back({next->topic, next->partition, next->offset, {}, next->metadata});
        if (const auto answer = impl_->ask<CommitOffsetsResponse>(request); !answer.ok()) return answer.status();
    } while (next != offsets.end());
    return {};
}

Status Admin::delete_group(std::string_view group) {
    bool retried_blindly = false;
    const auto gone = impl_->ask<DeleteGroupResponse>(DeleteGroupRequest{group}, &retried_blindly);
    if (gone.ok() || (retried_blindly && gone.status().code == ErrorCode::unknown_group)) return {};
    return gone.status();
}

Result<std::vector<TransactionInfo>> Admin::list_transactions(bool all) {
    std::vector<TransactionInfo> transactions;
    for (bool has_more = true; has_more;) {
        const std::string after = transactions.empty() ? std::string() : transactions.back().transactional_id;
        auto page = impl_->ask<ListTransactionsResponse>(ListTransactionsRequest{after, all});
        if (!page.ok()) return page.status();
        has_more = page->more && !page->transactions.empty() && page->transactions.back().transactional_id > after;
        std::move(page->transactions.begin(), page->transactions.end(), std::back_inserter(transactions));
    }
    return transactions;
}

Result<std::optional<TransactionInfo>> Admin::abort_transaction(std::string_view transactional_id) {
    auto aborted = impl_->ask<ListTransactionsResponse>(AbortTransactionRequest{transactional_id});
    if (!aborted.ok()) return aborted.status();
    return aborted->transactions.empty() ? std::nullopt : std::optional(std::move(aborted->transactions.front()));
}

Result<Offset> Admin::start_offset(std::string_view topic, PartitionIndex partition) {
    return impl_->ask_offset(ListOffsetsRequest{topic, partition, ListOffsetsRequest::At::start, 0});
}
Result<Offset> Admin::end_offset(std::string_view topic, PartitionIndex partition, Isolation isolation) {
    return impl_->ask_starts({{std::string(topic), partition, StartAt::end()}}, false, isolation).front();
}
Result<std::vector<Offset>> Admin::end_offsets(std::string_view topic, const std::vector<PartitionIndex>& partitions, Isolation isolation) {
    return offsets_at(topic, partitions, StartAt::end(), isolation);
}
void Admin::accept_offsets_of_replicas(bool accepts) { impl_->any_replica = accepts; }
Result<Offset> Admin::offset_at(std::string_view topic, PartitionIndex partition, std::uint64_t unix_ms) {
    return impl_->ask_starts({{std::string(topic), partition, StartAt::time(unix_ms)}}, false, Isolation::uncommitted).front();
}
Result<std::vector<Offset>> Admin::offsets_at(std::string_view topic, const std::vector<PartitionIndex>& partitions, StartAt start, Isolation isolation) {
    std::vector<Offset> offsets;
    for (const auto& offset : each_offset_at(topic, partitions, start, isolation)) {
        if (!offset.ok()) return offset.status();
        offsets.push_back(*offset);
    }
    return offsets;
}
std::vector<Result<Offset>> Admin::each_offset_at(std::string_view topic, const std::vector<PartitionIndex>& partitions, StartAt start, Isolation isolation) {
    std::vector<Assignment> assignments;
    for (const PartitionIndex partition : partitions) assignments.push_back({std::string(topic), partition, start});
    return impl_->ask_starts(assignments, impl_->any_replica, isolation);
}

Result<UserResponse> Admin::add_user(std::string_view name, const UserSettings& settings) {
    return impl_->change_user(AddUserRequest{name, settings.public_key, settings.password, settings.quota});
}

Result<UserResponse> Admin::alter_user(std::string_view name, const UserSettings& settings) {
    return impl_->change_user(AlterUserRequest{name, settings.public_key, settings.password, settings.quota, settings.keeps_old});
}

Result<UserResponse> Admin::add_permission(std::string_view user, const Permission& permission) {
    return impl_->change_user(AddPermissionRequest{user, permission.operation, permission.resource, permission.pattern, permission.key});
}

Result<UserResponse> Admin::remove_permission(std::string_view user, const Permission& permission) {
    return impl_->change_user(RemovePermissionRequest{user, permission.operation, permission.resource, permission.pattern, permission.key});
}

Status Admin::remove_user(std::string_view name) {
    bool retried_blindly = false;
    const auto gone = impl_->ask<RemoveUserResponse>(RemoveUserRequest{name}, &retried_blindly);
    if (gone.ok()) return {};
    if (!retried_blindly || gone.status().code != ErrorCode::unknown_user) return gone.status();
    return {ErrorCode::unknown_user, gone.status().message + " (any more): either the name is wrong, or an attempt whose response was lost has removed it"};
}

Result<InvitationsResponse> create_invitation(Admin& admin, const CreateInvitationRequest& invitation) {
    return AdminAccess::ask<InvitationsResponse>(admin, invitation);
}

Result<InvitationsResponse> delete_invitation(Admin& admin, std::string_view name) {
    return AdminAccess::ask<InvitationsResponse>(admin, DeleteInvitationRequest{name});
}

Result<InvitationsResponse> list_invitations(Admin& admin) { return AdminAccess::ask<InvitationsResponse>(admin, ListInvitationsRequest{}); }

Result<Revocation> revoke_user(Admin& admin, std::string_view name) {
    const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    const auto revoked = AdminAccess::ask<RevocationsResponse>(admin, RevokeUserRequest{name, static_cast<std::uint64_t>(now.count())});
    if (!revoked.ok()) return revoked.status();
    if (revoked->revocations.empty()) return Status{ErrorCode::bad_request, "the node's response names no revocation"};
    return revoked->revocations.front();
}

Result<LinkResponse> Admin::create_link(const NewLink& link) {
    CreateLinkRequest request{link.definition, {}, link.replace, link.credentials, link.keeps_secrets, link.check_only};
    std::string secret_key;
    if (const std::optional<ClientKeys>& keys = link.remote_keys) {
        request.link.remote_mesh_key = to_z85(keys->mesh_key);
        request.link.public_key = to_z85(keys->public_key);
        request.secret_key = secret_key = to_z85(keys->secret_key);
    }
    return impl_->change_link(request);
}

Result<LinkResponse> Admin::alter_link(const AlterLinkRequest& change) { return impl_->change_link(change); }

Status Admin::delete_link(std::string_view name) {
    bool retried_blindly = false;
    const auto gone = impl_->ask<LinkResponse>(DeleteLinkRequest{name}, &retried_blindly);
    if (gone.ok()) return {};
    if (!retried_blindly || gone.status().code != ErrorCode::unknown_link) return gone.status();
    return {ErrorCode::unknown_link, gone.status().message + " (any more): either the name is wrong, or an attempt whose response was lost has deleted it"};
}

Result<std::vector<LinkInfo>> Admin::list_links(std::string_view name) {
    auto listed = impl_->ask<ListLinksResponse>(ListLinksRequest{name});
    if (!listed.ok()) return listed.status();
    if (!name.empty() && listed->links.size() != 1) return Status{ErrorCode::bad_request, "the node's response lacks the link"};
    return std::move(listed->links);
}

Result<std::vector<UserInfo>> Admin::list_users() {
    std::vector<UserInfo> users;
    for (bool has_more = true; has_more;) {
        const std::string after = users.empty() ? std::string() : users.back().name;
        auto page = impl_->ask<ListUsersResponse>(ListUsersRequest{.after = after});
        if (!page.ok()) return page.status();
        has_more = page->more && !page->users.empty() && page->users.back().name > after;
        std::move(page->users.begin(), page->users.end(), std::back_inserter(users));
    }
    return users;
}

Result<UserInfo> Admin::describe_user(std::string_view name) {
    auto page = impl_->ask<ListUsersResponse>(ListUsersRequest{.user = name});
    if (!page.ok()) return page.status();
    if (page->users.empty() || page->users.front().name != name) return Status{ErrorCode::unknown_user, "there is no user '" + std::string(excerpt(name)) + "'"};
    return std::move(page->users.front());
}

Result<MovesResponse> Admin::move_partition(const MovePartitionRequest& move) { return impl_->ask<MovesResponse>(move); }
Result<MovesResponse> Admin::rebalance(const RebalanceRequest& options) { return impl_->ask<MovesResponse>(options); }
Result<MovesResponse> Admin::drain_node(const DrainNodeRequest& drain) { return impl_->ask<MovesResponse>(drain); }
Result<MovesResponse> Admin::remove_node(const RemoveNodeRequest& removal) { return impl_->ask<MovesResponse>(removal); }
Result<MovesResponse> Admin::list_moves() { return impl_->ask<MovesResponse>(ListMovesRequest{}); }
Result<MovesResponse> Admin::cancel_moves(const CancelMovesRequest& which) { return impl_->ask<MovesResponse>(which); }

Result<ForceQuorumResponse> Admin::force_quorum() { return impl_->ask<ForceQuorumResponse>(ForceQuorumRequest{true}); }

Result<Offset> Admin::purge(std::string_view topic, PartitionIndex partition, std::optional<Offset> before) {
    return impl_->ask_offset(PurgeRequest{topic, partition, before});
}

Result<CompactResponse> Admin::compact(std::string_view topic, PartitionIndex partition, std::optional<Offset> up_to) {
    return impl_->ask<CompactResponse>(CompactRequest{topic, partition, up_to});
}

Status Admin::skip_offsets(std::string_view topic, PartitionIndex partition, Offset from, Offset to) {
    const auto end = impl_->ask_offset(SkipOffsetsRequest{topic, partition, from, to});
    return end.ok() ? Status{} : end.status();
}

Result<DiagnosticsResponse> Admin::diagnostics(std::string_view node) { return impl_->ask<DiagnosticsResponse>(DiagnosticsRequest{node}); }

Result<ClusterInfoResponse> Admin::cluster_info() {
    auto answer = impl_->ask<ClusterInfoResponse>(ClusterInfoRequest{});
    if (!answer.ok()) return answer;
    std::sort(answer->nodes.begin(), answer->nodes.end(), [](const NodeInfo& a, const NodeInfo& b) { return a.name < b.name; });
    return answer;
}
Result<ClusterHealthResponse> Admin::cluster_health() { return impl_->ask<ClusterHealthResponse>(ClusterHealthRequest{}); }
Result<HelloResponse> Admin::hello() { return impl_->ask<HelloResponse>(HelloRequest{}); }
std::string Admin::last_node() const { return impl_->last_node(); }

}  // namespace sedge
