// SEDGE_API_LEVEL names the release that a program was written for. Every installed header includes this one.
//
// A field that is appended to a struct breaks its structured bindings. Such a struct therefore unpacks as a tuple of
// the fields that it had in release 0.N at level N. The default is level 2. The structs
// themselves are the same at every level, so one library serves all levels, and the newer fields keep their names.
#pragma once

#if defined(SEDGE_API_LEVEL) && (SEDGE_API_LEVEL < 1 || SEDGE_API_LEVEL > 5)
#error "SEDGE_API_LEVEL is 1 to 5, for programs written for release 0.1 to 0.5"
#elif !defined(SEDGE_API_LEVEL) || SEDGE_API_LEVEL < 5

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

namespace sedge {

// A specialization's of() returns references to the fields that the struct had in the program's release.
template <class Struct>
struct ReleasedFields {};

template <class Struct>
concept HasGrown = ReleasedFields<Struct>::kHasGrown;

#define SEDGE_RELEASED_FIELDS(Struct, ...)                                  \
    struct Struct;                                                          \
    template <>                                                             \
    struct ReleasedFields<Struct> {                                         \
        static constexpr bool kHasGrown = true;                             \
        static constexpr auto of(auto& s) { return std::tie(__VA_ARGS__); } \
    }

#if defined(SEDGE_API_LEVEL) && SEDGE_API_LEVEL == 1
SEDGE_RELEASED_FIELDS(BatchHeader, s.size_bytes, s.crc, s.base_offset, s.append_time_ms, s.epoch, s.codec, s.count,
                      s.producer_id, s.producer_epoch, s.base_sequence, s.base_timestamp_ms, s.max_timestamp_ms,
                      s.is_lost);
SEDGE_RELEASED_FIELDS(ClusterHealthResponse, s.healthy, s.problems);
SEDGE_RELEASED_FIELDS(CommitOffsetsRequest, s.group, s.member, s.epoch, s.offsets, s.rewind);
SEDGE_RELEASED_FIELDS(CommittedOffset, s.topic, s.partition, s.offset);
SEDGE_RELEASED_FIELDS(ConnectOptions, s.nodes, s.direct, s.request_timeout_ms, s.connect_timeout_ms, s.reconnect_min_ms,
                      s.reconnect_max_ms);
SEDGE_RELEASED_FIELDS(ConsumerOptions, s.fetch_bytes, s.max_wait_ms, s.buffer_bytes, s.labels, s.follows_new_log);
SEDGE_RELEASED_FIELDS(DescribeGroupResponse, s.members, s.offsets);
SEDGE_RELEASED_FIELDS(DescribeTopicRequest, s.topic);
SEDGE_RELEASED_FIELDS(FetchRequest, s.topic, s.partition, s.offset, s.max_bytes, s.max_wait_ms, s.plain, s.any_replica);
SEDGE_RELEASED_FIELDS(FetchResponse, s.start, s.end, s.high_watermark, s.records, s.topic_id);
SEDGE_RELEASED_FIELDS(GroupHeartbeatRequest, s.group, s.member, s.epoch, s.topics, s.session_ms, s.max_wait_ms,
                      s.leave);
SEDGE_RELEASED_FIELDS(GroupMemberInfo, s.member, s.topics, s.partitions);
SEDGE_RELEASED_FIELDS(GroupOffset, s.topic, s.partition, s.offset, s.last_epoch);
SEDGE_RELEASED_FIELDS(GroupOptions, s.fresh, s.session_ms, s.commit_every_ms, s.max_poll_interval_ms, s.on_taken,
                      s.consumer);
SEDGE_RELEASED_FIELDS(GroupPosition, s.topic, s.partition, s.next);
SEDGE_RELEASED_FIELDS(GroupSummary, s.group, s.members);
SEDGE_RELEASED_FIELDS(HelloResponse, s.min_version, s.max_version, s.node, s.mesh_id, s.software, s.max_frame_bytes,
                      s.max_batch_bytes);
SEDGE_RELEASED_FIELDS(ListOffsetsRequest, s.topic, s.partition, s.at, s.timestamp_ms);
SEDGE_RELEASED_FIELDS(MetadataRequest, s.topics);
SEDGE_RELEASED_FIELDS(MetadataResponse, s.nodes, s.topics, s.unknown);
SEDGE_RELEASED_FIELDS(NodeInfo, s.name, s.address, s.state, s.version, s.voter, s.labels);
SEDGE_RELEASED_FIELDS(OwnedPartition, s.topic, s.partition, s.committed);
SEDGE_RELEASED_FIELDS(PartitionInfo, s.partition, s.leader, s.epoch, s.replicas, s.isr, s.start, s.end,
                      s.high_watermark, s.bytes);
SEDGE_RELEASED_FIELDS(ProduceRequest, s.topic, s.partition, s.acks, s.merge_answers, s.key, s.value, s.timestamp_ms,
                      s.headers);
SEDGE_RELEASED_FIELDS(ProduceResponse, s.partition, s.offset, s.durable_copies, s.count, s.duplicate);
SEDGE_RELEASED_FIELDS(ProducerOptions, s.acks, s.linger_ms, s.batch_bytes, s.codec, s.buffer_bytes, s.when_full,
                      s.delivery_timeout_ms, s.batches_in_flight, s.idempotent, s.partitioner);
SEDGE_RELEASED_FIELDS(ProducerStats, s.accepted, s.acknowledged, s.failed, s.batches_sent, s.batches_retried,
                      s.buffered_bytes);
SEDGE_RELEASED_FIELDS(RecordHeader, s.name, s.value);
#elif !defined(SEDGE_API_LEVEL) || SEDGE_API_LEVEL == 2
SEDGE_RELEASED_FIELDS(ConsumerOptions, s.fetch_bytes, s.max_wait_ms, s.buffer_bytes, s.labels, s.follows_new_log,
                      s.isolation);
SEDGE_RELEASED_FIELDS(FetchRequest, s.topic, s.partition, s.offset, s.max_bytes, s.max_wait_ms, s.plain, s.any_replica,
                      s.isolation, s.as_stored);
SEDGE_RELEASED_FIELDS(GroupHeartbeatRequest, s.group, s.member, s.epoch, s.topics, s.session_ms, s.max_wait_ms, s.leave,
                      s.instance);
SEDGE_RELEASED_FIELDS(ProduceRequest, s.topic, s.partition, s.acks, s.merge_answers, s.key, s.value, s.timestamp_ms,
                      s.headers, s.at_offset);
#else
SEDGE_RELEASED_FIELDS(ProduceRequest, s.topic, s.partition, s.acks, s.merge_answers, s.key, s.value, s.timestamp_ms,
                      s.headers, s.at_offset, s.condition, s.min_offset, s.writer);
#endif

// Release 0.1 did not have these.
#if !defined(SEDGE_API_LEVEL) || SEDGE_API_LEVEL < 3
SEDGE_RELEASED_FIELDS(AddPermissionRequest, s.user, s.operation, s.resource, s.pattern);
SEDGE_RELEASED_FIELDS(CreateLinkRequest, s.link, s.secret_key, s.replace);
SEDGE_RELEASED_FIELDS(FetchManyRequest, s.partitions, s.max_bytes, s.max_wait_ms, s.isolation, s.any_replica,
                      s.as_stored, s.cut, s.skip_mesh, s.direct_label);
SEDGE_RELEASED_FIELDS(LinkStatus, s.id, s.state, s.stall, s.remote_mesh, s.last_contact_ms, s.lag_records, s.lag_bytes,
                      s.rate, s.catch_up_ms, s.copied_records, s.copied_bytes, s.gaps, s.topics);
SEDGE_RELEASED_FIELDS(LinkTopicStatus, s.topic, s.target, s.is_pull, s.topic_id, s.lag_records, s.lag_bytes, s.gaps,
                      s.stall, s.partitions);
SEDGE_RELEASED_FIELDS(ListUsersRequest, s.user, s.after, s.with_passwords);
SEDGE_RELEASED_FIELDS(NewLink, s.definition, s.remote_keys, s.replace);
SEDGE_RELEASED_FIELDS(Permission, s.operation, s.resource, s.pattern);
SEDGE_RELEASED_FIELDS(RemovePermissionRequest, s.user, s.operation, s.resource, s.pattern);
#elif SEDGE_API_LEVEL == 3
SEDGE_RELEASED_FIELDS(LinkStatus, s.id, s.state, s.stall, s.remote_mesh, s.last_contact_ms, s.lag_records, s.lag_bytes,
                      s.rate, s.catch_up_ms, s.copied_records, s.copied_bytes, s.gaps, s.topics, s.delivery,
                      s.dead_letters);
SEDGE_RELEASED_FIELDS(ListUsersRequest, s.user, s.after, s.with_passwords, s.effective);
#endif

// These have grown only after release 0.3.
#if !defined(SEDGE_API_LEVEL) || SEDGE_API_LEVEL < 4
SEDGE_RELEASED_FIELDS(CreateInvitationRequest, s.name, s.public_key, s.uses, s.lifetime_ms, s.permissions);
SEDGE_RELEASED_FIELDS(CursorHistory, s.mesh_id, s.topic_id, s.partition, s.cursor, s.gap_ms, s.past, s.is_whole);
SEDGE_RELEASED_FIELDS(FetchedPart, s.error, s.message, s.next_offset, s.start, s.end, s.high_watermark, s.stable_end,
                      s.topic_id, s.size);
SEDGE_RELEASED_FIELDS(InvitationInfo, s.name, s.public_key, s.uses, s.used, s.expires_ms, s.permissions);
SEDGE_RELEASED_FIELDS(ListUsersResponse, s.users, s.more);
SEDGE_RELEASED_FIELDS(OriginHistoryResponse, s.cursors, s.relayed, s.has_copies);
#endif

SEDGE_RELEASED_FIELDS(ReportSiteRequest, s.report, s.complete_age_ms);

#undef SEDGE_RELEASED_FIELDS

template <class Struct>
using ReleasedTuple = decltype(ReleasedFields<Struct>::of(std::declval<Struct&>()));

template <std::size_t Index, class Struct>
requires HasGrown<std::remove_cvref_t<Struct> >
constexpr auto&& get(Struct&& whole) noexcept {
    auto& field = std::get<Index>(ReleasedFields<std::remove_cvref_t<Struct> >::of(whole));
    if constexpr (std::is_lvalue_reference_v<Struct>) {
        return field;
    } else {
        return std::move(field);
    }
}

}  // namespace sedge

template <sedge::HasGrown Struct>
struct std::tuple_size<Struct> : std::tuple_size<sedge::ReleasedTuple<Struct> > {};

template <std::size_t Index, sedge::HasGrown Struct>
struct std::tuple_element<Index, Struct>
    : std::remove_reference<std::tuple_element_t<Index, sedge::ReleasedTuple<Struct> > > {};

#endif
