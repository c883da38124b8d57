// The requests about consumer groups, and their fields by their names on the wire.
#pragma once

#include <tuple>

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"
#include "schema/codec/key_messages.h"
#include "schema/codec/transaction_messages.h"

namespace sedge::codec {

inline constexpr std::array kGroupApis{
    api<GroupHeartbeatRequest, GroupHeartbeatResponse>("group_heartbeat").at_coordinator(),
    api<CommitOffsetsRequest, CommitOffsetsResponse>("commit_offsets").at_coordinator(),
    api<ListGroupsRequest, ListGroupsResponse>("list_groups").at_coordinator().read_only(),
    api<DescribeGroupRequest, DescribeGroupResponse>("describe_group").at_coordinator().read_only(),
    api<DeleteGroupRequest, DeleteGroupResponse>("delete_group").at_coordinator(),
    api<JoinGroupRequest, JoinGroupResponse>("join_group").since(2).at_coordinator(),
    api<SyncGroupRequest, SyncGroupResponse>("sync_group").since(2).at_coordinator(),
    api<ClassicHeartbeatRequest, CommitOffsetsResponse>("classic_heartbeat").since(2).at_coordinator(),
    api<LeaveGroupRequest, CommitOffsetsResponse>("leave_group").since(2).at_coordinator(),
    api<DeleteOffsetsRequest, CommitOffsetsResponse>("delete_offsets").since(2).at_coordinator(),
    api<ConsumerHeartbeatRequest, ConsumerHeartbeatResponse>("consumer_heartbeat").since(2).at_coordinator(),
    api<DescribeMembersRequest, DescribeMembersResponse>("describe_members").since(2).at_coordinator().read_only(),
};

inline constexpr const char* kWantedMember = "a string of at most 128 printable ASCII characters";
inline bool is_member_id(const std::string_view& id) {
    return id.size() <= limits::kMaxMemberIdBytes &&
           std::ranges::all_of(id, [](char c) { return c >= ' ' && c <= '~'; });
}
inline bool is_session_time(const std::uint32_t& time_ms) {
    return time_ms >= limits::kMinSessionMs && time_ms <= limits::kMaxSessionMs;
}
inline bool names_member(const CommitOffsetsRequest& request) { return !request.member.empty(); }

template <>
inline constexpr auto kFields<GroupHeartbeatRequest> =
    Table{optional("instance", &GroupHeartbeatRequest::instance),
          required("group", &GroupHeartbeatRequest::group),
          required("member", &GroupHeartbeatRequest::member).must_be(kWantedMember, is_member_id),
          always("epoch", &GroupHeartbeatRequest::epoch),
          optional("topics", &GroupHeartbeatRequest::topics)
              .must_be("an array of at most 64 topic names", has_at_most<limits::kMaxGroupTopics>),
          always("session_ms", &GroupHeartbeatRequest::session_ms).must_be("1000 to 3600000", is_session_time),
          always("max_wait_ms", &GroupHeartbeatRequest::max_wait_ms),
          optional("leave", &GroupHeartbeatRequest::leave),
          optional("filter", &GroupHeartbeatRequest::filter)};

template <>
inline constexpr auto kFields<GroupHeartbeatResponse> =
    Table{always("epoch", &GroupHeartbeatResponse::epoch), always("partitions", &GroupHeartbeatResponse::partitions)};

template <>
inline constexpr auto kFields<CommitOffsetsRequest> =
    Table{optional("classic", &CommitOffsetsRequest::is_classic),
          optional("instance", &CommitOffsetsRequest::instance),
          required("group", &CommitOffsetsRequest::group),
          optional("member", &CommitOffsetsRequest::member).must_be(kWantedMember, is_member_id),
          always("epoch", &CommitOffsetsRequest::epoch).only_if(names_member),
          required("offsets", &CommitOffsetsRequest::offsets)
              .must_be("an array of at most 10000 arrays [topic, partition, offset, last_epoch]",
                       has_at_most<limits::kMaxCommittedAtOnce>),
          optional("rewind", &CommitOffsetsRequest::rewind)};

template <>
inline constexpr auto kFields<CommitOffsetsResponse> = Table{optional("warning", &CommitOffsetsResponse::warning)};

template <>
inline constexpr auto kFields<ClassicMemberInfo> = Table{
    required("client_id", &ClassicMemberInfo::client_id), required("client_host", &ClassicMemberInfo::client_host),
    required("metadata", &ClassicMemberInfo::metadata), required("assignment", &ClassicMemberInfo::assignment)};

template <>
inline constexpr auto kFields<ClassicGroupInfo> = Table{
    required("protocol_type", &ClassicGroupInfo::protocol_type), required("protocol", &ClassicGroupInfo::protocol),
    required("state", &ClassicGroupInfo::state), required("generation", &ClassicGroupInfo::generation)};

template <>
inline constexpr auto kFields<GroupSummary> =
    Table{optional("classic", &GroupSummary::classic), always("group", &GroupSummary::group),
          always("members", &GroupSummary::members)};

template <>
inline constexpr auto kFields<ListGroupsResponse> = Table{always("groups", &ListGroupsResponse::groups)};

template <>
inline constexpr auto kFields<DescribeGroupRequest> = Table{required("group", &DescribeGroupRequest::group)};

template <>
inline constexpr auto kFields<GroupMemberInfo> =
    Table{optional("instance", &GroupMemberInfo::instance), optional("classic", &GroupMemberInfo::classic),
          always("member", &GroupMemberInfo::member), always("topics", &GroupMemberInfo::topics),
          always("partitions", &GroupMemberInfo::partitions)};

template <>
inline constexpr auto kColumns<CommittedOffset> =
    Table{&CommittedOffset::topic, &CommittedOffset::partition, &CommittedOffset::offset};

// The details are not further columns of `offsets`, because clients unpack its rows into three variables.
inline bool has_offset_details(const DescribeGroupResponse& group) {
    return std::ranges::any_of(group.offsets,
                               [](const auto& each) { return each.last_epoch != Epoch{} || !each.metadata.empty(); });
}
inline void write_offset_details(MsgpackWriter& writer, const DescribeGroupResponse& group) {
    writer.array(static_cast<std::uint32_t>(group.offsets.size()));
    for (const CommittedOffset& each : group.offsets) write_value(writer, std::pair(each.last_epoch, each.metadata));
}
inline bool read_offset_details(FieldReader& reader, DescribeGroupResponse& group) {
    std::vector<std::pair<Epoch, std::string>> details;
    if (!reader.read_value("offset_details", details) || details.size() != group.offsets.size()) return false;
    for (std::size_t i = 0; i < details.size(); ++i)
        std::tie(group.offsets[i].last_epoch, group.offsets[i].metadata) = std::move(details[i]);
    return true;
}

template <>
inline constexpr auto kFields<DescribeGroupResponse> =
    Table{optional("classic", &DescribeGroupResponse::classic), optional("pending", &DescribeGroupResponse::pending),
          always("members", &DescribeGroupResponse::members), always("offsets", &DescribeGroupResponse::offsets),
          ComputedField<DescribeGroupResponse>{"offset_details", write_offset_details, read_offset_details,
                                               has_offset_details}};

template <>
inline constexpr auto kFields<DeleteGroupRequest> = Table{required("group", &DeleteGroupRequest::group)};

template <>
inline constexpr auto kFields<NamedBytes> =
    Table{required("name", &NamedBytes::name), required("bytes", &NamedBytes::bytes)};

template <>
inline constexpr auto kFields<JoinGroupRequest> = Table{required("group", &JoinGroupRequest::group),
                                                        optional("member", &JoinGroupRequest::member),
                                                        optional("instance", &JoinGroupRequest::instance),
                                                        required("protocol_type", &JoinGroupRequest::protocol_type),
                                                        required("protocols", &JoinGroupRequest::protocols),
                                                        optional("session_ms", &JoinGroupRequest::session_ms),
                                                        optional("rebalance_ms", &JoinGroupRequest::rebalance_ms),
                                                        optional("wants_member_id", &JoinGroupRequest::wants_member_id),
                                                        optional("client_id", &JoinGroupRequest::client_id),
                                                        optional("client_host", &JoinGroupRequest::client_host)};

template <>
inline constexpr auto kFields<JoinedMember> =
    Table{required("member", &JoinedMember::member), optional("instance", &JoinedMember::instance),
          required("metadata", &JoinedMember::metadata)};

template <>
inline constexpr auto kFields<JoinGroupResponse> =
    Table{required("member", &JoinGroupResponse::member),
          optional("must_join_again", &JoinGroupResponse::must_join_again),
          required("generation", &JoinGroupResponse::generation),
          required("protocol_type", &JoinGroupResponse::protocol_type),
          required("protocol", &JoinGroupResponse::protocol),
          required("leader", &JoinGroupResponse::leader),
          required("members", &JoinGroupResponse::members)};

template <>
inline constexpr auto kFields<SyncGroupRequest> = Table{required("group", &SyncGroupRequest::group),
                                                        required("member", &SyncGroupRequest::member),
                                                        optional("instance", &SyncGroupRequest::instance),
                                                        required("generation", &SyncGroupRequest::generation),
                                                        optional("protocol_type", &SyncGroupRequest::protocol_type),
                                                        optional("protocol", &SyncGroupRequest::protocol),
                                                        optional("assignments", &SyncGroupRequest::assignments)};

template <>
inline constexpr auto kFields<SyncGroupResponse> =
    Table{required("protocol_type", &SyncGroupResponse::protocol_type),
          required("protocol", &SyncGroupResponse::protocol), required("assignment", &SyncGroupResponse::assignment)};

template <>
inline constexpr auto kFields<ClassicHeartbeatRequest> =
    Table{required("group", &ClassicHeartbeatRequest::group), required("member", &ClassicHeartbeatRequest::member),
          optional("instance", &ClassicHeartbeatRequest::instance),
          required("generation", &ClassicHeartbeatRequest::generation)};

template <>
inline constexpr auto kFields<LeaveGroupRequest> =
    Table{required("group", &LeaveGroupRequest::group), optional("member", &LeaveGroupRequest::member),
          optional("instance", &LeaveGroupRequest::instance)};

template <>
inline constexpr auto kFields<DeleteOffsetsRequest> =
    Table{required("group", &DeleteOffsetsRequest::group), required("partitions", &DeleteOffsetsRequest::partitions)};

template <>
inline constexpr auto kFields<MemberPartitions> =
    Table{required("topic_id", &MemberPartitions::topic_id), required("partitions", &MemberPartitions::partitions),
          optional("topic", &MemberPartitions::topic)};

template <>
inline constexpr auto kFields<ConsumerHeartbeatRequest> =
    Table{required("group", &ConsumerHeartbeatRequest::group),
          required("member", &ConsumerHeartbeatRequest::member).must_be(kWantedMember, is_member_id),
          optional("epoch", &ConsumerHeartbeatRequest::epoch),
          optional("topics", &ConsumerHeartbeatRequest::topics),
          optional("patterns", &ConsumerHeartbeatRequest::patterns),
          optional("regex", &ConsumerHeartbeatRequest::regex),
          optional("owned", &ConsumerHeartbeatRequest::owned),
          optional("rebalance_ms", &ConsumerHeartbeatRequest::rebalance_ms),
          optional("leave", &ConsumerHeartbeatRequest::leave),
          optional("will_return", &ConsumerHeartbeatRequest::will_return),
          optional("instance", &ConsumerHeartbeatRequest::instance),
          optional("session_ms", &ConsumerHeartbeatRequest::session_ms).must_be("1000 to 3600000", is_session_time),
          optional("client_id", &ConsumerHeartbeatRequest::client_id),
          optional("client_host", &ConsumerHeartbeatRequest::client_host),
          optional("ranges", &ConsumerHeartbeatRequest::wants_ranges)};

template <>
inline constexpr auto kFields<ConsumerHeartbeatResponse> =
    Table{required("epoch", &ConsumerHeartbeatResponse::epoch),
          required("assigned", &ConsumerHeartbeatResponse::assigned),
          optional("rebalancing", &ConsumerHeartbeatResponse::is_rebalancing),
          optional("group", &ConsumerHeartbeatResponse::group),
          optional("member", &ConsumerHeartbeatResponse::member),
          optional("subscription", &ConsumerHeartbeatResponse::subscription)};

template <>
inline constexpr auto kFields<DescribeMembersRequest> = Table{required("group", &DescribeMembersRequest::group)};

template <>
inline constexpr auto kFields<MemberDescription> = Table{required("member", &MemberDescription::member),
                                                         required("epoch", &MemberDescription::epoch),
                                                         required("topics", &MemberDescription::topics),
                                                         required("assigned", &MemberDescription::assigned),
                                                         optional("revoked", &MemberDescription::revoked),
                                                         optional("instance", &MemberDescription::instance),
                                                         optional("regex", &MemberDescription::regex),
                                                         optional("client_id", &MemberDescription::client_id),
                                                         optional("client_host", &MemberDescription::client_host),
                                                         optional("paused", &MemberDescription::is_paused)};

template <>
inline constexpr auto kFields<DescribeMembersResponse> =
    Table{required("epoch", &DescribeMembersResponse::epoch), required("members", &DescribeMembersResponse::members),
          optional("ranges", &DescribeMembersResponse::has_ranges)};

}  // namespace sedge::codec
