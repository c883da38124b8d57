// The requests about losses and readers, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"
#include "schema/codec/transaction_messages.h"

namespace sedge::codec {

inline constexpr std::array kLossApis{
    api<ListLossesRequest, LossesResponse>("list_losses").since(2).read_only(),
    api<AcknowledgeLossesRequest, LossesResponse>("acknowledge_losses").since(2),
    api<NotePositionsRequest, DescribeGroupResponse>("note_positions").since(2),
    api<FindSlowestGroupsRequest, SlowestGroupsResponse>("find_slowest_groups").since(2).at_coordinator().read_only(),
};

// The mesh's register holds it in this form, too.
template <>
inline constexpr auto kFields<Loss> = Table{required("id", &Loss::id),
                                            required("kind", &Loss::kind),
                                            required("subject", &Loss::subject),
                                            optional("topic", &Loss::topic),
                                            optional("reader", &Loss::reader),
                                            required("reason", &Loss::reason),
                                            required("message", &Loss::message),
                                            required("records", &Loss::records),
                                            optional("is_uncounted", &Loss::is_uncounted),
                                            required("first_ms", &Loss::first_ms),
                                            required("last_ms", &Loss::last_ms)};

template <>
inline constexpr auto kFields<AcknowledgeLossesRequest> =
    Table{optional("ids", &AcknowledgeLossesRequest::ids)
              .must_be("an array of at most 1000 numbers", has_at_most<limits::kMaxAcknowledgedAtOnce>),
          optional("all", &AcknowledgeLossesRequest::all)};

template <>
inline constexpr auto kFields<LossesResponse> =
    Table{required("losses", &LossesResponse::losses), optional("total", &LossesResponse::total),
          optional("acknowledged", &LossesResponse::acknowledged)};

template <>
inline constexpr auto kFields<NotePositionsRequest> =
    Table{required("mesh_id", &NotePositionsRequest::mesh_id), required("link", &NotePositionsRequest::link),
          required("offsets", &NotePositionsRequest::offsets)
              .must_be("an array of at most 256 arrays [topic, partition, offset]",
                       has_at_most<limits::kMaxPositionsAtOnce>)};

template <>
inline constexpr auto kFields<FindSlowestGroupsRequest> =
    Table{required("topic", &FindSlowestGroupsRequest::topic),
          optional("expected", &FindSlowestGroupsRequest::expected)
              .must_be("an array of at most 128 names", has_at_most<limits::kMaxExpectedGroups>)};

template <>
inline constexpr auto kColumns<SlowestGroup> =
    Table{&SlowestGroup::partition, &SlowestGroup::group, &SlowestGroup::offset};

template <>
inline constexpr auto kFields<SlowestGroupsResponse> =
    Table{required("partitions", &SlowestGroupsResponse::partitions)};

}  // namespace sedge::codec
