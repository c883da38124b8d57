#include "node/core/requests/forwarding/forwarded_access.h"

#include <utility>

#include "node/core/access/member_owner.h"

namespace sedge::node {

std::optional<ForwardedAccess> ForwardedAccess::of(const RequestBody& request) {
    if (const auto* fetch = std::get_if<FetchRequest>(&request)) {
        ForwardedAccess access(Kind::fetch, request);
        access.name_ = fetch->topic;
        access.permitted_ = fetch->permitted;
        return access;
    }
    if (const auto* heartbeat = std::get_if<GroupHeartbeatRequest>(&request)) {
        ForwardedAccess access(Kind::heartbeat, request);
        access.name_ = heartbeat->group;
        access.member_ = heartbeat->member;
        access.epoch_ = heartbeat->epoch;
        return access;
    }
    const auto* join = std::get_if<JoinGroupRequest>(&request);
    if (const auto* sync = std::get_if<SyncGroupRequest>(&request); join != nullptr || sync != nullptr) {
        ForwardedAccess access(join != nullptr ? Kind::join : Kind::sync, request);
        access.name_ = join != nullptr ? join->group : sync->group;
        return access;
    }
    if (std::holds_alternative<ListGroupsRequest>(request) || std::holds_alternative<DescribeGroupRequest>(request) ||
        std::holds_alternative<DescribeMembersRequest>(request) ||
        std::holds_alternative<ConsumerHeartbeatRequest>(request) ||
        std::holds_alternative<ListTransactionsRequest>(request) ||
        std::holds_alternative<AbortTransactionRequest>(request)) {
        return ForwardedAccess(Kind::group_query, request);
    }
    if (!members_named_by(request).empty()) return ForwardedAccess(Kind::other_of_member, request);
    return std::nullopt;
}

Status ForwardedAccess::recheck(Authorizer& authorizer, const ConnectionId& client) const {
    const Need membership{Operation::read, ResourceKind::group, name_};
    switch (kind_) {
        case Kind::fetch: return authorizer.recheck_read(client, "fetch", name_, permitted_);
        case Kind::heartbeat: return authorizer.recheck(client, "group_heartbeat", membership);
        case Kind::join: return authorizer.recheck(client, "join_group", membership);
        case Kind::sync: return authorizer.recheck(client, "sync_group", membership);
        case Kind::other_of_member:
        case Kind::group_query: break;
    }
    return {};
}

std::optional<RequestBody> ForwardedAccess::wake_up_request() const {
    if (kind_ != Kind::heartbeat) return std::nullopt;
    return GroupHeartbeatRequest{.group = name_, .member = member_, .epoch = epoch_, .topics = std::nullopt};
}

std::optional<ResponseBody> ForwardedAccess::filter(Authorizer& authorizer, const ConnectionId& client,
                                                    ByteView header) const {
    if (kind_ == Kind::fetch) return std::nullopt;
    Result<Response> response = decode_response(header, request_index_);
    const auto* error = response.ok() ? std::get_if<ErrorResponse>(&response->body) : nullptr;
    if (error != nullptr && error->status.code == ErrorCode::not_authorized)
        authorizer.report_refusal(client, api_, error->status);
    if (error != nullptr || kind_ == Kind::sync || kind_ == Kind::other_of_member) return std::nullopt;
    if (!response.ok()) {
        return ErrorResponse{
            {ErrorCode::timed_out, "the coordinator's response does not parse; try again"}, {}, {}, {}};
    }
    if (const auto* assignment = std::get_if<GroupHeartbeatResponse>(&response->body)) {
        authorizer.bar_if_forbidden(client, name_, member_, *assignment);
    }
    authorizer.filter_group_response(client, response->body);
    return std::move(response->body);
}

}  // namespace sedge::node
