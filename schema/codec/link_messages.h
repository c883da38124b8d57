// The requests about links, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"
#include "schema/codec/record_messages.h"

namespace sedge::codec {

inline constexpr std::array kLinkApis{
    api<CreateLinkRequest, LinkResponse>("create_link").guarded_as("create_extended_link").since(2),
    api<AlterLinkRequest, LinkResponse>("alter_link").since(2),
    api<DeleteLinkRequest, LinkResponse>("delete_link").since(2),
    api<NoteLinkRequest, LinkResponse>("note_link").since(2),
    api<ListLinksRequest, ListLinksResponse>("list_links").since(2).read_only(),
    api<ExportLinksRequest, ExportLinksResponse>("export_links").since(2).read_only(),
    api<RestoreLinkRequest, LinkResponse>("restore_link").since(2),
    api<OriginCursorsRequest, OriginCursorsResponse>("origin_cursors").since(2).at_leader().read_only(),
    api<OriginHistoryRequest, OriginHistoryResponse>("origin_history").since(2).at_leader().read_only(),
    api<WatchTopicsRequest, WatchTopicsResponse>("watch_topics").since(2).read_only(),
    api<DigestKeysRequest, DigestKeysResponse>("digest_keys").since(2).read_only(),
};

template <>
inline constexpr auto kFields<TopicPriority> =
    Table{required("pattern", &TopicPriority::pattern), required("priority", &TopicPriority::priority)};

template <>
inline constexpr auto kFields<RemoteOptions> = Table{optional("user", &RemoteOptions::user),
                                                     optional("client_id", &RemoteOptions::client_id),
                                                     optional("mechanism", &RemoteOptions::mechanism),
                                                     optional("mqtt_version", &RemoteOptions::mqtt_version),
                                                     optional("profile", &RemoteOptions::profile),
                                                     optional("message_rate", &RemoteOptions::message_rate),
                                                     optional("dead_letter", &RemoteOptions::dead_letter),
                                                     optional("proxy", &RemoteOptions::proxy),
                                                     optional("proxy_user", &RemoteOptions::proxy_user)};

template <>
inline constexpr auto kColumns<CopiedRange> =
    Table{&CopiedRange::source, &CopiedRange::epoch, &CopiedRange::first, &CopiedRange::end};

template <>
inline constexpr auto kColumns<DeletedLog> = Table{&DeletedLog::start, &DeletedLog::end, &DeletedLog::is_final};

template <>
inline constexpr auto kFields<DeletedSource> =
    Table{required("id", &DeletedSource::id),         optional("topic", &DeletedSource::topic),
          optional("pull", &DeletedSource::is_pull),  optional("logs", &DeletedSource::logs),
          optional("unsent", &DeletedSource::unsent), optional("noted_ms", &DeletedSource::noted_ms)};

template <>
inline constexpr auto kFields<LinkMemory> = Table{optional("mesh_id", &LinkMemory::mesh_id),
                                                  optional("session_mesh", &LinkMemory::session_mesh),
                                                  optional("subscribed_as", &LinkMemory::subscribed_as),
                                                  optional("push_starts", &LinkMemory::push_starts),
                                                  optional("pull_starts", &LinkMemory::pull_starts),
                                                  optional("far_id", &LinkMemory::far_id),
                                                  optional("deleted", &LinkMemory::deleted),
                                                  optional("resumes", &LinkMemory::resumes)};

template <>
inline constexpr auto kFields<NoteLinkRequest> =
    Table{required("link", &NoteLinkRequest::link), optional("id", &NoteLinkRequest::id),
          required("memory", &NoteLinkRequest::memory)};

// The mesh stores the next two in this form, too.
template <>
inline constexpr auto kFields<LinkCredentials> = Table{optional("password", &LinkCredentials::password),
                                                       optional("ca", &LinkCredentials::ca),
                                                       optional("certificate", &LinkCredentials::certificate),
                                                       optional("key", &LinkCredentials::key),
                                                       optional("proxy_password", &LinkCredentials::proxy_password),
                                                       optional("invitation_key", &LinkCredentials::invitation_key)};

template <>
inline constexpr auto kFields<LinkDefinition> = Table{required("name", &LinkDefinition::name),
                                                      required("remotes", &LinkDefinition::remotes),
                                                      optional("push", &LinkDefinition::push),
                                                      optional("pull", &LinkDefinition::pull),
                                                      optional("as", &LinkDefinition::as),
                                                      optional("rate", &LinkDefinition::rate),
                                                      optional("priority", &LinkDefinition::priority),
                                                      optional("topic_priorities", &LinkDefinition::topic_priorities),
                                                      optional("keep_until_sent", &LinkDefinition::keep_until_sent),
                                                      optional("compression", &LinkDefinition::compression),
                                                      optional("paused", &LinkDefinition::paused),
                                                      optional("remote_mesh_key", &LinkDefinition::remote_mesh_key),
                                                      optional("public_key", &LinkDefinition::public_key),
                                                      optional("id", &LinkDefinition::id),
                                                      optional("created_ms", &LinkDefinition::created_ms),
                                                      optional("from_end", &LinkDefinition::from_end),
                                                      optional("from_ms", &LinkDefinition::from_ms),
                                                      optional("keys", &LinkDefinition::keys),
                                                      optional("remote", &LinkDefinition::remote),
                                                      optional("keep_alive_ms", &LinkDefinition::keep_alive_ms),
                                                      optional("memory", &LinkDefinition::memory),
                                                      optional("every_ms", &LinkDefinition::every_ms),
                                                      optional("key_prefix", &LinkDefinition::key_prefix),
                                                      optional("pull_as", &LinkDefinition::pull_as)};

template <>
inline constexpr auto kFields<LinkStall> =
    Table{required("reason", &LinkStall::reason), required("message", &LinkStall::message),
          required("since_ms", &LinkStall::since_ms)};

template <>
inline constexpr auto kFields<LinkGaps> =
    Table{required("records", &LinkGaps::records), required("last_ms", &LinkGaps::last_ms)};

template <>
inline constexpr auto kFields<LinkPartitionStatus> =
    Table{required("partition", &LinkPartitionStatus::partition), required("sent", &LinkPartitionStatus::sent),
          required("end", &LinkPartitionStatus::end)};

template <>
inline constexpr auto kFields<LinkTopicStatus> = Table{required("topic", &LinkTopicStatus::topic),
                                                       required("target", &LinkTopicStatus::target),
                                                       optional("pull", &LinkTopicStatus::is_pull),
                                                       required("topic_id", &LinkTopicStatus::topic_id),
                                                       required("lag_records", &LinkTopicStatus::lag_records),
                                                       required("lag_bytes", &LinkTopicStatus::lag_bytes),
                                                       optional("gaps", &LinkTopicStatus::gaps),
                                                       optional("stall", &LinkTopicStatus::stall),
                                                       required("partitions", &LinkTopicStatus::partitions)};

template <>
inline constexpr auto kFields<LinkStatus> = Table{required("id", &LinkStatus::id),
                                                  required("state", &LinkStatus::state),
                                                  optional("stall", &LinkStatus::stall),
                                                  optional("remote_mesh", &LinkStatus::remote_mesh),
                                                  optional("last_contact_ms", &LinkStatus::last_contact_ms),
                                                  required("lag_records", &LinkStatus::lag_records),
                                                  required("lag_bytes", &LinkStatus::lag_bytes),
                                                  required("rate", &LinkStatus::rate),
                                                  optional("catch_up_ms", &LinkStatus::catch_up_ms),
                                                  required("copied_records", &LinkStatus::copied_records),
                                                  required("copied_bytes", &LinkStatus::copied_bytes),
                                                  optional("gaps", &LinkStatus::gaps),
                                                  optional("topics", &LinkStatus::topics),
                                                  optional("delivery", &LinkStatus::delivery),
                                                  optional("dead_letters", &LinkStatus::dead_letters),
                                                  optional("divergence", &LinkStatus::divergence),
                                                  optional("doubted_records", &LinkStatus::doubted_records),
                                                  optional("next_round_in_ms", &LinkStatus::next_round_in_ms),
                                                  optional("wire_bytes", &LinkStatus::wire_bytes),
                                                  optional("monthly_wire_bytes", &LinkStatus::monthly_wire_bytes)};

template <>
inline constexpr auto kFields<CreateLinkRequest> = Table{required("link", &CreateLinkRequest::link),
                                                         optional("secret_key", &CreateLinkRequest::secret_key),
                                                         optional("replace", &CreateLinkRequest::replace),
                                                         optional("credentials", &CreateLinkRequest::credentials),
                                                         optional("keeps_secrets", &CreateLinkRequest::keeps_secrets),
                                                         optional("check_only", &CreateLinkRequest::check_only)};

template <>
inline constexpr auto kFields<AlterLinkRequest> =
    Table{required("link", &AlterLinkRequest::link), optional("paused", &AlterLinkRequest::paused),
          optional("rate", &AlterLinkRequest::rate), optional("priority", &AlterLinkRequest::priority)};

template <>
inline constexpr auto kFields<DeleteLinkRequest> = Table{required("link", &DeleteLinkRequest::link)};

// Backups hold links in this form, too.
template <>
inline constexpr auto kFields<SealedLink> =
    Table{required("link", &SealedLink::link), optional("secrets", &SealedLink::secrets),
          optional("lacks_secret", &SealedLink::lacks_secret)};

template <>
inline constexpr auto kFields<RestoreLinkRequest> = Table{required("sealed", &RestoreLinkRequest::sealed)};

template <>
inline constexpr auto kFields<ExportLinksRequest> = Table{};

template <>
inline constexpr auto kFields<ExportLinksResponse> = Table{required("links", &ExportLinksResponse::links)};

template <>
inline constexpr auto kFields<LinkResponse> =
    Table{required("link", &LinkResponse::link), required("changed", &LinkResponse::changed),
          optional("warning", &LinkResponse::warning)};

template <>
inline constexpr auto kFields<ListLinksRequest> = Table{optional("link", &ListLinksRequest::link)};

template <>
inline constexpr auto kFields<LinkInfo> =
    Table{required("link", &LinkInfo::link), required("node", &LinkInfo::node), required("status", &LinkInfo::status)};

template <>
inline constexpr auto kFields<ListLinksResponse> = Table{required("links", &ListLinksResponse::links)};

template <>
inline constexpr auto kFields<OriginCursorsRequest> = Table{
    required("topic", &OriginCursorsRequest::topic), required("partition", &OriginCursorsRequest::partition),
    optional("mesh_id", &OriginCursorsRequest::mesh_id), optional("source_topic", &OriginCursorsRequest::source_topic)};

template <>
inline constexpr auto kFields<OriginCursor> =
    Table{required("next", &OriginCursor::next), required("last_epoch", &OriginCursor::last_epoch),
          required("missed", &OriginCursor::missed)};

template <>
inline constexpr auto kFields<OriginInfo> =
    Table{required("mesh_id", &OriginInfo::mesh_id),   required("topic", &OriginInfo::topic),
          required("topic_id", &OriginInfo::topic_id), required("partition", &OriginInfo::partition),
          required("cursor", &OriginInfo::cursor),     required("batch_offset", &OriginInfo::batch_offset),
          optional("gap_ms", &OriginInfo::gap_ms)};

template <>
inline constexpr auto kFields<OriginCursorsResponse> =
    Table{required("topic_id", &OriginCursorsResponse::topic_id), required("origins", &OriginCursorsResponse::origins)};

template <>
inline constexpr auto kFields<OriginHistoryRequest> =
    Table{required("topic", &OriginHistoryRequest::topic), required("partition", &OriginHistoryRequest::partition),
          required("sources", &OriginHistoryRequest::sources)
              .must_be("at most 16 numbers", has_at_most<limits::kMaxHistorySources, std::vector<std::uint64_t>>)};

template <>
inline constexpr auto kFields<CursorHistory> =
    Table{required("mesh_id", &CursorHistory::mesh_id),        required("topic_id", &CursorHistory::topic_id),
          required("partition", &CursorHistory::partition),    required("cursor", &CursorHistory::cursor),
          optional("gap_ms", &CursorHistory::gap_ms),          optional("past", &CursorHistory::past),
          optional("whole", &CursorHistory::is_whole),         optional("partial", &CursorHistory::is_partial),
          optional("filters_tag", &CursorHistory::filters_tag)};

template <>
inline constexpr auto kFields<OriginHistoryResponse> =
    Table{required("cursors", &OriginHistoryResponse::cursors), optional("relayed", &OriginHistoryResponse::relayed),
          optional("has_copies", &OriginHistoryResponse::has_copies), optional("term", &OriginHistoryResponse::term)};

template <>
inline constexpr auto kFields<WatchTopicsRequest> =
    Table{optional("topics", &WatchTopicsRequest::topics)
              .must_be("at most 32 names", has_at_most<limits::kMaxWatchedTopics, std::vector<std::string>>),
          optional("state", &WatchTopicsRequest::state), optional("max_wait_ms", &WatchTopicsRequest::max_wait_ms)};

template <>
inline constexpr auto kFields<WatchTopicsResponse> = Table{required("state", &WatchTopicsResponse::state)};

template <>
inline constexpr auto kFields<DigestKeysRequest> =
    Table{required("topic", &DigestKeysRequest::topic), optional("keys", &DigestKeysRequest::keys),
          optional("within", &DigestKeysRequest::within), optional("buckets", &DigestKeysRequest::buckets),
          optional("other", &DigestKeysRequest::other)};

template <>
inline constexpr auto kColumns<KeyDigest> = Table{&KeyDigest::key, &KeyDigest::digest};

template <>
inline constexpr auto kFields<DigestKeysResponse> = Table{required("digests", &DigestKeysResponse::digests),
                                                          required("ends", &DigestKeysResponse::ends),
                                                          optional("permitted", &DigestKeysResponse::permitted),
                                                          optional("has_forgotten", &DigestKeysResponse::has_forgotten),
                                                          optional("listed", &DigestKeysResponse::listed),
                                                          optional("more", &DigestKeysResponse::more)};

}  // namespace sedge::codec
