// The fields of the requests of protocol version 1, by their names on the wire. Internal to schema/.
//
// Produce and fetch are coded by hand for speed, and so are the requests whose fields have limits of their own.
#pragma once

#include "schema/codec/field_codec.h"
#include "schema/request.h"

namespace sedge::codec {

template <>
inline constexpr auto kFields<HelloRequest> = std::tuple{};

template <>
inline constexpr auto kFields<ClusterInfoRequest> = std::tuple{};

template <>
inline constexpr auto kFields<ClusterHealthRequest> = std::tuple{};

template <>
inline constexpr auto kFields<ListGroupsRequest> = std::tuple{};

template <>
inline constexpr auto kFields<ListMovesRequest> = std::tuple{};

template <>
inline constexpr auto kFields<DeleteTopicRequest> = std::tuple{required("topic", &DeleteTopicRequest::topic)};

template <>
inline constexpr auto kFields<DescribeTopicRequest> = std::tuple{
    required("topic", &DescribeTopicRequest::topic), optional("operation", &DescribeTopicRequest::operation)};

template <>
inline constexpr auto kFields<RecoverTopicRequest> = std::tuple{
    required("topic", &RecoverTopicRequest::topic), optional("partition", &RecoverTopicRequest::partition),
    always("accept_loss", &RecoverTopicRequest::accept_loss), optional("damaged", &RecoverTopicRequest::damaged)};

template <>
inline constexpr auto kFields<DescribeGroupRequest> = std::tuple{required("group", &DescribeGroupRequest::group)};

template <>
inline constexpr auto kFields<DeleteGroupRequest> = std::tuple{required("group", &DeleteGroupRequest::group)};

template <>
inline constexpr auto kFields<RemoveUserRequest> = std::tuple{required("user", &RemoveUserRequest::user)};

template <>
inline constexpr auto kFields<ListUsersRequest> =
    std::tuple{optional("with_passwords", &ListUsersRequest::with_passwords), optional("user", &ListUsersRequest::user),
               optional("after", &ListUsersRequest::after)};

template <>
inline constexpr auto kFields<AddPermissionRequest> = std::tuple{
    required("user", &AddPermissionRequest::user), required("operation", &AddPermissionRequest::operation),
    required("resource", &AddPermissionRequest::resource), required("pattern", &AddPermissionRequest::pattern)};

template <>
inline constexpr auto kFields<RemovePermissionRequest> = std::tuple{
    required("user", &RemovePermissionRequest::user), required("operation", &RemovePermissionRequest::operation),
    required("resource", &RemovePermissionRequest::resource), required("pattern", &RemovePermissionRequest::pattern)};

template <>
inline constexpr auto kFields<CancelMovesRequest> =
    std::tuple{optional("topic", &CancelMovesRequest::of_topic), optional("partition", &CancelMovesRequest::partition)};

template <>
inline constexpr auto kFields<RebalanceRequest> =
    std::tuple{always("dry_run", &RebalanceRequest::dry_run), always("rate", &RebalanceRequest::rate)};

template <>
inline constexpr auto kFields<DrainNodeRequest> =
    std::tuple{required("node", &DrainNodeRequest::node), always("dry_run", &DrainNodeRequest::dry_run),
               always("undo", &DrainNodeRequest::undo), always("rate", &DrainNodeRequest::rate)};

template <>
inline constexpr auto kFields<RemoveNodeRequest> =
    std::tuple{required("node", &RemoveNodeRequest::node), always("dry_run", &RemoveNodeRequest::dry_run),
               always("accept_loss", &RemoveNodeRequest::accept_loss), always("rate", &RemoveNodeRequest::rate)};

template <>
inline constexpr auto kFields<ForceQuorumRequest> = std::tuple{always("accept_loss", &ForceQuorumRequest::accept_loss)};

template <>
inline constexpr auto kFields<PurgeRequest> =
    std::tuple{required("topic", &PurgeRequest::topic), required("partition", &PurgeRequest::partition),
               optional("before", &PurgeRequest::before)};

template <>
inline constexpr auto kFields<SkipOffsetsRequest> =
    std::tuple{required("topic", &SkipOffsetsRequest::topic), required("partition", &SkipOffsetsRequest::partition),
               required("from", &SkipOffsetsRequest::from), required("to", &SkipOffsetsRequest::to)};

template <>
inline constexpr auto kFields<DiagnosticsRequest> = std::tuple{always("node", &DiagnosticsRequest::node)};

}  // namespace sedge::codec
