// Every request, once: its name on the wire, its response, and the protocol version that has it. Internal to schema/.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <variant>

#include "schema/request.h"
#include "schema/response.h"

namespace sedge::codec {

struct ApiRow {
    std::string_view name;
    std::size_t request;   // its index in RequestBody
    std::size_t response;  // in ResponseBody
    std::uint32_t since_version;
};

template <class Body, class... All>
constexpr std::size_t index_in(std::type_identity<std::variant<All...>> /*variant*/) {
    constexpr std::array kIsBody{std::is_same_v<Body, All>...};
    static_assert(std::ranges::count(kIsBody, true) == 1);
    return static_cast<std::size_t>(std::ranges::find(kIsBody, true) - kIsBody.begin());
}

template <class Request, class Response>
constexpr ApiRow api_row(std::string_view name, std::uint32_t since_version = 1) {
    return {name, index_in<Request>(std::type_identity<RequestBody>()),
            index_in<Response>(std::type_identity<ResponseBody>()), since_version};
}

// In the order of RequestBody.
inline constexpr std::array kApis{
    api_row<HelloRequest, HelloResponse>("hello"),
    api_row<MetadataRequest, MetadataResponse>("metadata"),
    api_row<CreateTopicRequest, TopicResponse>("create_topic"),
    api_row<AlterTopicRequest, TopicResponse>("alter_topic"),
    api_row<DeleteTopicRequest, DeleteTopicResponse>("delete_topic"),
    api_row<DescribeTopicRequest, TopicResponse>("describe_topic"),
    api_row<ProduceRequest, ProduceResponse>("produce"),
    api_row<FetchRequest, FetchResponse>("fetch"),
    api_row<ListOffsetsRequest, ListOffsetsResponse>("list_offsets"),
    api_row<ClusterInfoRequest, ClusterInfoResponse>("cluster_info"),
    api_row<ClusterHealthRequest, ClusterHealthResponse>("cluster_health"),
    api_row<RecoverTopicRequest, RecoverTopicResponse>("recover_topic"),
    api_row<GroupHeartbeatRequest, GroupHeartbeatResponse>("group_heartbeat"),
    api_row<CommitOffsetsRequest, CommitOffsetsResponse>("commit_offsets"),
    api_row<ListGroupsRequest, ListGroupsResponse>("list_groups"),
    api_row<DescribeGroupRequest, DescribeGroupResponse>("describe_group"),
    api_row<DeleteGroupRequest, DeleteGroupResponse>("delete_group"),
    api_row<AddUserRequest, UserResponse>("add_user"),
    api_row<AlterUserRequest, UserResponse>("alter_user"),
    api_row<RemoveUserRequest, RemoveUserResponse>("remove_user"),
    api_row<ListUsersRequest, ListUsersResponse>("list_users"),
    api_row<AddPermissionRequest, UserResponse>("add_permission"),
    api_row<RemovePermissionRequest, UserResponse>("remove_permission"),
    api_row<MovePartitionRequest, MovesResponse>("move_partition"),
    api_row<CancelMovesRequest, MovesResponse>("cancel_moves"),
    api_row<ListMovesRequest, MovesResponse>("list_moves"),
    api_row<RebalanceRequest, MovesResponse>("rebalance"),
    api_row<DrainNodeRequest, MovesResponse>("drain_node"),
    api_row<RemoveNodeRequest, MovesResponse>("remove_node"),
    api_row<ForceQuorumRequest, ForceQuorumResponse>("force_quorum"),
    api_row<PurgeRequest, ListOffsetsResponse>("purge"),
    api_row<SkipOffsetsRequest, ListOffsetsResponse>("skip_offsets"),
    api_row<DiagnosticsRequest, DiagnosticsResponse>("diagnostics"),
    api_row<ProduceManyRequest, ProduceManyResponse>("produce_many", 2),
    api_row<FetchManyRequest, FetchManyResponse>("fetch_many", 2),
    api_row<CompactRequest, CompactResponse>("compact", 2),
    api_row<InitTransactionsRequest, TransactionResponse>("init_transactions", 2),
    api_row<AddToTransactionRequest, TransactionResponse>("add_to_transaction", 2),
    api_row<EndTransactionRequest, TransactionResponse>("end_transaction", 2),
    api_row<ListTransactionsRequest, ListTransactionsResponse>("list_transactions", 2),
    api_row<AbortTransactionRequest, ListTransactionsResponse>("abort_transaction", 2),
    api_row<JoinGroupRequest, JoinGroupResponse>("join_group", 2),
    api_row<SyncGroupRequest, SyncGroupResponse>("sync_group", 2),
    api_row<ClassicHeartbeatRequest, CommitOffsetsResponse>("classic_heartbeat", 2),
    api_row<LeaveGroupRequest, CommitOffsetsResponse>("leave_group", 2),
    api_row<DeleteOffsetsRequest, CommitOffsetsResponse>("delete_offsets", 2),
    api_row<CreateLinkRequest, LinkResponse>("create_link", 2),
    api_row<AlterLinkRequest, LinkResponse>("alter_link", 2),
    api_row<DeleteLinkRequest, LinkResponse>("delete_link", 2),
    api_row<ListLinksRequest, ListLinksResponse>("list_links", 2),
    api_row<OriginCursorsRequest, OriginCursorsResponse>("origin_cursors", 2),
    api_row<RevokeUserRequest, RevocationsResponse>("revoke_user", 2),
    api_row<ListRevocationsRequest, RevocationsResponse>("list_revocations", 2),
};
static_assert(kApis.size() == std::variant_size_v<RequestBody> && kApis.back().request + 1 == kApis.size());
static_assert(std::ranges::adjacent_find(kApis, std::ranges::greater_equal(), &ApiRow::request) == kApis.end());

}  // namespace sedge::codec
