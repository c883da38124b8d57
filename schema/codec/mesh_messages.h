// The requests about nodes, health and moves, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kMeshApis{
    api<HelloRequest, HelloResponse>("hello").read_only(),
    api<ClusterInfoRequest, ClusterInfoResponse>("cluster_info").read_only(),
    api<ClusterHealthRequest, ClusterHealthResponse>("cluster_health").read_only(),
    api<MovePartitionRequest, MovesResponse>("move_partition"),
    api<CancelMovesRequest, MovesResponse>("cancel_moves"),
    api<ListMovesRequest, MovesResponse>("list_moves").read_only(),
    api<RebalanceRequest, MovesResponse>("rebalance"),
    api<DrainNodeRequest, MovesResponse>("drain_node"),
    api<RemoveNodeRequest, MovesResponse>("remove_node"),
    api<ForceQuorumRequest, ForceQuorumResponse>("force_quorum"),
    api<DiagnosticsRequest, DiagnosticsResponse>("diagnostics"),
};

template <>
inline constexpr auto kFields<HelloRequest> = Table{optional("site_mesh", &HelloRequest::site_mesh)};

template <>
inline constexpr auto kFields<HelloResponse> = Table{optional("bytes_in", &HelloResponse::bytes_in),
                                                     optional("bytes_out", &HelloResponse::bytes_out),
                                                     always("min_version", &HelloResponse::min_version),
                                                     always("max_version", &HelloResponse::max_version),
                                                     always("node", &HelloResponse::node),
                                                     always("mesh_id", &HelloResponse::mesh_id),
                                                     always("software", &HelloResponse::software),
                                                     always("max_frame_bytes", &HelloResponse::max_frame_bytes),
                                                     always("max_batch_bytes", &HelloResponse::max_batch_bytes)};

template <>
inline constexpr auto kFields<NodeInfo> =
    Table{optional("retiring", &NodeInfo::retiring), always("name", &NodeInfo::name),
          always("address", &NodeInfo::address),     always("state", &NodeInfo::state),
          always("version", &NodeInfo::version),     always("voter", &NodeInfo::voter),
          always("labels", &NodeInfo::labels)};

template <>
inline constexpr auto kFields<ClusterInfoResponse> =
    Table{always("mesh_id", &ClusterInfoResponse::mesh_id),
          always("nodes", &ClusterInfoResponse::nodes),
          always("voter_set", &ClusterInfoResponse::voter_set),
          always("voters", &ClusterInfoResponse::voters),
          always("next_voters", &ClusterInfoResponse::next_voters),
          optional("feature_level", &ClusterInfoResponse::feature_level)};

template <>
inline constexpr auto kFields<HealthProblem> =
    Table{always("kind", &HealthProblem::kind), always("subject", &HealthProblem::subject),
          always("message", &HealthProblem::message)};

template <>
inline constexpr auto kFields<ClusterHealthResponse> =
    Table{always("healthy", &ClusterHealthResponse::healthy), always("problems", &ClusterHealthResponse::problems),
          optional("notes", &ClusterHealthResponse::notes)};

template <>
inline constexpr auto kFields<MovePartitionRequest> =
    Table{required("topic", &MovePartitionRequest::topic), required("partition", &MovePartitionRequest::partition),
          required("to", &MovePartitionRequest::to)
              .must_be("an array of at most 7 node names", has_at_most<limits::kMaxReplicas>),
          always("rate", &MovePartitionRequest::rate)};

template <>
inline constexpr auto kFields<CancelMovesRequest> =
    Table{optional("topic", &CancelMovesRequest::of_topic), optional("partition", &CancelMovesRequest::partition)};

template <>
inline constexpr auto kFields<RebalanceRequest> =
    Table{always("dry_run", &RebalanceRequest::dry_run), always("rate", &RebalanceRequest::rate)};

template <>
inline constexpr auto kFields<DrainNodeRequest> =
    Table{required("node", &DrainNodeRequest::node), always("dry_run", &DrainNodeRequest::dry_run),
          always("undo", &DrainNodeRequest::undo), always("rate", &DrainNodeRequest::rate)};

template <>
inline constexpr auto kFields<RemoveNodeRequest> =
    Table{required("node", &RemoveNodeRequest::node), always("dry_run", &RemoveNodeRequest::dry_run),
          always("accept_loss", &RemoveNodeRequest::accept_loss), always("rate", &RemoveNodeRequest::rate)};

template <>
inline constexpr auto kFields<MoveInfo> = Table{always("topic", &MoveInfo::topic),
                                                always("partition", &MoveInfo::partition),
                                                always("from", &MoveInfo::from),
                                                always("to", &MoveInfo::to),
                                                always("state", &MoveInfo::state),
                                                always("bytes_copied", &MoveInfo::bytes_copied),
                                                always("bytes_total", &MoveInfo::bytes_total),
                                                always("reason", &MoveInfo::reason)};

template <>
inline constexpr auto kFields<MovesResponse> =
    Table{always("moves", &MovesResponse::moves), always("count", &MovesResponse::count),
          always("bytes_copied", &MovesResponse::bytes_copied), always("bytes_total", &MovesResponse::bytes_total)};

template <>
inline constexpr auto kFields<ForceQuorumRequest> = Table{always("accept_loss", &ForceQuorumRequest::accept_loss)};

template <>
inline constexpr auto kFields<ForceQuorumResponse> =
    Table{always("voters", &ForceQuorumResponse::voters), always("fenced", &ForceQuorumResponse::fenced)};

template <>
inline constexpr auto kFields<DiagnosticsRequest> = Table{always("node", &DiagnosticsRequest::node)};

template <>
inline constexpr auto kFields<DiagnosticsResponse> =
    Table{always("node", &DiagnosticsResponse::node), always("files", &DiagnosticsResponse::files)};

}  // namespace sedge::codec
