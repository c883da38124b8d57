#include "node/core/dispatch/request_dispatcher.h"

#include "node/core/base/errors.h"
#include "node/core/base/overloaded.h"

namespace sedge::node {
namespace {

template <class Body>
void respond_or_reject(Responder& responder, const ConnectionId& from, std::uint64_t id, const Result<Body>& result) {
    result.ok() ? responder.respond(from, id, *result) : responder.reject(from, id, result.status());
}

}  // namespace

void RequestDispatcher::on_request(Now now, const ConnectionId& from, InboundMessage& message) {
    if (message.frames() == 0) {
        ++counters_.undecodable;
        return;
    }
    auto decoded = decode_request(message.bytes(0));
    if (const auto* error = std::get_if<RequestError>(&decoded)) return reject_undecodable(from, *error);
    auto& request = std::get<Request>(decoded);
    if (!to_.sites.admit(now, from, request)) return;
    // This comes first, because a forwarded request does not carry the principal.
    if (!authorizer_.admit(from, request, message)) return;
    if (!facts_.add_to(from, request.body)) return route_or_serve(now, from, request, message);
    RewrittenMessage rewritten(request, message);
    route_or_serve(now, from, request, rewritten);
}

void RequestDispatcher::route_or_serve(Now now, const ConnectionId& from, const Request& request,
                                       InboundMessage& message) {
    const std::optional<ConnectionId> stamped = with_owner(from, request, message);
    const ConnectionId& sender = stamped ? *stamped : from;
    if (router_.route_elsewhere(now, sender, request, message)) return;
    serve(now, sender, request, message);
}

std::optional<ConnectionId> RequestDispatcher::with_owner(const ConnectionId& from, const Request& request,
                                                          InboundMessage& message) const {
    if (const auto* produce = std::get_if<ProduceRequest>(&request.body)) {
        const ByteView batch = message.frames() > 1 ? message.bytes(1) : message.bytes(0).subspan(request.header_bytes);
        return may_be_copy(batch) ? authorizer_.with_cursor_owner(from, produce->topic) : std::nullopt;
    }
    if (const auto* history = std::get_if<OriginHistoryRequest>(&request.body))
        return authorizer_.with_cursor_owner(from, history->topic);
    return authorizer_.with_member_owner(from, request.body);
}

void RequestDispatcher::reject_undecodable(const ConnectionId& from, const RequestError& error) {
    if (!error.correlation_id) {
        ++counters_.undecodable;
        return;
    }
    ErrorResponse response{error.status, {}, {}, {}};
    if (error.status.code == ErrorCode::unsupported_version) {
        response.min_version = limits::kProtocolVersion;
        response.max_version = limits::kNewestProtocolVersion;
    }
    responder_.count_error(error.status.code);
    responder_.respond(from, *error.correlation_id, response);
}

void RequestDispatcher::serve_list_offsets(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                           const ListOffsetsRequest& request) {
    if (!admit_other(from, correlation_id)) return;
    if (from.stamp.fence.is_set()) return to_.fences.on_seal(now, from, correlation_id, request);
    to_.fetch.on_list_offsets(now, from, correlation_id, request);
}

void RequestDispatcher::serve_delete_topic(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                           const DeleteTopicRequest& request) {
    const auto deletion = [this, from, correlation_id](Now later, std::string_view topic) {
        if (lifecycle_.is_shutting_down()) return responder_.reject(from, correlation_id, stopping(options_));
        to_.topics.on_delete(later, from, correlation_id, {topic});
    };
    to_.links.deletions().announce(now, from, correlation_id, request.topic, deletion);
}

auto RequestDispatcher::link_handlers(const Now& now, const ConnectionId& from, const std::uint64_t& id) {
    return Overloaded{
        [&](const OriginCursorsRequest& body) {
            if (admit_other(from, id)) respond_or_reject(responder_, from, id, to_.produce.origin_cursors(body));
        },
        [&](const OriginHistoryRequest& body) {
            if (admit_other(from, id))
                respond_or_reject(responder_, from, id, to_.produce.origin_history(from.stamp, body));
        },
        [&](const OneOf<CreateLinkRequest, AlterLinkRequest, DeleteLinkRequest, NoteLinkRequest,
                        RestoreLinkRequest> auto& body) {
            if (admit_admin(from, id)) to_.links.edits().on_request(now, from, id, body);
        },
        [&](const OneOf<CreateInvitationRequest, DeleteInvitationRequest, ListInvitationsRequest, EnrolRequest> auto&
                body) {
            if (admit_admin(from, id)) to_.invitations.on_request(now, from, id, body);
        },
        [&](const ExportLinksRequest& /*body*/) {
            if (admit_other(from, id)) to_.links.survey().on_export(now, from, id);
        },
        [&](const ListLinksRequest& body) {
            if (admit_other(from, id)) to_.links.survey().on_list(now, from, id, body);
        },
        [&](const OneOf<ReportSiteRequest, ExpectSitesRequest, ForgetSiteRequest, ListSitesRequest> auto& body) {
            if (admit_admin(from, id)) to_.sites.on_request(now, from, id, body);
        },
        [&](const OneOf<ListLossesRequest, AcknowledgeLossesRequest> auto& body) {
            if (admit_admin(from, id)) to_.losses.on_request(now, from, id, body);
        },
        [&](const NotePositionsRequest& body) {
            if (admit_admin(from, id)) to_.pulls.on_request(from, id, body);
        },
        [&](const DigestKeysRequest& body) {
            if (admit_other(from, id)) to_.digests.on_request(now, from, id, body);
        },
        [&](const WatchTopicsRequest& body) {
            if (admit_other(from, id)) to_.watches.on_request(now, from, id, body);
        },
    };
}

auto RequestDispatcher::gateway_handlers(const Now& now, const ConnectionId& from, const std::uint64_t& id) {
    return Overloaded{
        [&](const OneOf<AddMqttRuleRequest, RemoveMqttRuleRequest> auto& body) {
            if (admit_admin(from, id)) to_.mqtt_rules.on_request(now, from, id, body);
        },
        [&](const OneOf<FindMqttTopicRequest, ReadMqttRetainedRequest> auto& body) {
            if (admit_other(from, id)) to_.mqtt_messages.on_request(now, from, id, body);
        },
        [&](const ListMqttClientsRequest& body) {
            if (admit_other(from, id)) to_.devices.on_request(from, id, body);
        },
        [&](const ListMqttRulesRequest& body) {
            if (admit_other(from, id)) to_.mqtt_rules.on_request(now, from, id, body);
        },
        [&](const OneOf<AddZmqEntryRequest, RestoreZmqEntryRequest, ResumeZmqEntryRequest, RemoveZmqEntryRequest,
                        ListZmqEntriesRequest> auto& body) {
            if (admit_admin(from, id)) to_.plain_sockets.on_request(now, from, id, body);
        },
    };
}

// ProduceService admits its requests itself, because with acks=0 not even an error gets a response.
// A fetch that the client's allowance does not cover waits in FetchService.
void RequestDispatcher::serve(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    const std::uint64_t id = request.correlation_id;
    const Overloaded handlers{
        [&](const ProduceRequest&) { to_.produce.on_produce(now, from, request, message); },
        [&](const FetchRequest& body) { to_.fetch.on_fetch(now, from, id, body); },
        [&](const ProduceManyRequest&) { to_.produce_many.on_request(now, from, request, message); },
        [&](const FetchManyRequest& body) { to_.fetch_many.on_request(now, from, id, body); },
        [&](const ListOffsetsRequest& body) { serve_list_offsets(now, from, id, body); },
        [&](const GetKeyRequest& body) {
            if (admit_other(from, id)) to_.get_key.on_request(now, from, id, body);
        },
        [&](const HelloRequest&) {
            if (admit_other(from, id)) to_.metadata.on_hello(from, id);
        },
        [&](const MetadataRequest& body) {
            if (admit_other(from, id)) to_.metadata.on_metadata(from, id, body);
        },
        [&](const DescribeTopicRequest& body) {
            if (admit_other(from, id)) to_.metadata.on_describe_topic(now, from, id, body);
        },
        [&](const ClusterInfoRequest&) {
            if (admit_other(from, id)) to_.metadata.on_cluster_info(from, id);
        },
        [&](const ClusterHealthRequest&) {
            if (admit_other(from, id)) to_.health.on_cluster_health(now, from, id);
        },
        [&](const OneOf<GroupHeartbeatRequest, CommitOffsetsRequest, ListGroupsRequest, DescribeGroupRequest,
                        DeleteGroupRequest, JoinGroupRequest, SyncGroupRequest, ClassicHeartbeatRequest,
                        LeaveGroupRequest, DeleteOffsetsRequest, ConsumerHeartbeatRequest, DescribeMembersRequest,
                        InitTransactionsRequest, AddToTransactionRequest, EndTransactionRequest,
                        ListTransactionsRequest, AbortTransactionRequest, FindSlowestGroupsRequest> auto&) {
            if (admit_other(from, id)) to_.groups.on_request(now, from, request);
        },
        [&](const CreateTopicRequest& body) {
            if (admit_admin(from, id)) to_.topics.on_create(now, from, id, body);
        },
        [&](const AlterTopicRequest& body) {
            if (admit_admin(from, id)) to_.topics.on_alter(now, from, id, body);
        },
        [&](const DeleteTopicRequest& body) {
            if (admit_admin(from, id)) serve_delete_topic(now, from, id, body);
        },
        [&](const RecoverTopicRequest& body) {
            if (admit_admin(from, id)) to_.recovery.on_recover_topic(now, from, id, body);
        },
        [&](const OneOf<MovePartitionRequest, CancelMovesRequest, ListMovesRequest> auto& body) {
            if (admit_admin(from, id)) to_.moves.on_request(now, from, id, body);
        },
        [&](const OneOf<RebalanceRequest, DrainNodeRequest, RemoveNodeRequest> auto& body) {
            if (admit_admin(from, id)) to_.balancer.requests().on_request(now, from, id, body);
        },
        [&](const ForceQuorumRequest& body) {
            if (admit_admin(from, id)) to_.quorum.on_force_quorum(now, from, id, body);
        },
        [&](const PurgeRequest& body) {
            if (admit_admin(from, id)) to_.purges.on_purge(now, from, id, body);
        },
        [&](const SkipOffsetsRequest& body) {
            if (admit_admin(from, id)) to_.produce.on_skip_offsets(now, from, id, body);
        },
        [&](const DiagnosticsRequest&) {
            if (admit_admin(from, id)) to_.diagnostics.on_request(now, from, request, message);
        },
        [&](const OneOf<ListUsersRequest, ListRevocationsRequest> auto& body) {
            if (admit_other(from, id)) to_.users.on_list(now, from, id, body);
        },
        [&](const OneOf<AddUserRequest, AlterUserRequest, RemoveUserRequest, AddPermissionRequest,
                        RemovePermissionRequest, RevokeUserRequest> auto& body) {
            if (admit_admin(from, id)) to_.users.on_edit(now, from, id, user_edit_of(body));
        },
        [&](const CompactRequest& body) {
            if (admit_admin(from, id)) to_.compactions.on_compact(now, from, id, body);
        },
        gateway_handlers(now, from, id),
        link_handlers(now, from, id),
    };
    std::visit(handlers, request.body);
}

bool RequestDispatcher::admit_other(const ConnectionId& from, std::uint64_t correlation_id) {
    if (!responder_.accounts().may_ask(from)) {
        responder_.reject(from, correlation_id, unread_answers());
        return false;
    }
    ++counters_.other_requests;
    return true;
}

bool RequestDispatcher::admit_admin(const ConnectionId& from, std::uint64_t correlation_id) {
    if (!admit_other(from, correlation_id)) return false;
    if (!lifecycle_.is_shutting_down()) return true;
    responder_.reject(from, correlation_id, stopping(options_));
    return false;
}

}  // namespace sedge::node
