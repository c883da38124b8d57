// The requests about plain ZeroMQ sockets, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kZmqApis{
    api<AddZmqEntryRequest, ZmqEntriesResponse>("add_zmq_entry").since(2),
    api<RestoreZmqEntryRequest, ZmqEntriesResponse>("restore_zmq_entry").since(2),
    api<ResumeZmqEntryRequest, ZmqEntriesResponse>("resume_zmq_entry").since(2),
    api<RemoveZmqEntryRequest, ZmqEntriesResponse>("remove_zmq_entry").since(2),
    api<ListZmqEntriesRequest, ZmqEntriesResponse>("list_zmq_entries").since(2).read_only(),
};

template <>
inline constexpr auto kColumns<ZmqSetting> = Table{&ZmqSetting::key, &ZmqSetting::value};

// The mesh's register and backups hold entries in this form, too.
template <>
inline constexpr auto kFields<ZmqDefinition> =
    Table{required("name", &ZmqDefinition::name),       required("input", &ZmqDefinition::input),
          required("socket", &ZmqDefinition::socket),   optional("connects", &ZmqDefinition::connects),
          required("address", &ZmqDefinition::address), required("topic", &ZmqDefinition::topic),
          optional("nodes", &ZmqDefinition::nodes),     optional("config", &ZmqDefinition::config)};

template <>
inline constexpr auto kFields<ZmqPeerInfo> =
    Table{required("address", &ZmqPeerInfo::address), optional("user", &ZmqPeerInfo::user),
          optional("job", &ZmqPeerInfo::job), optional("job_ms", &ZmqPeerInfo::job_ms),
          optional("attempt", &ZmqPeerInfo::attempt)};

template <>
inline constexpr auto kFields<ZmqSocketStatus> =
    Table{required("node", &ZmqSocketStatus::node),       required("state", &ZmqSocketStatus::state),
          optional("cause", &ZmqSocketStatus::cause),     optional("peers", &ZmqSocketStatus::peers),
          optional("records", &ZmqSocketStatus::records), optional("pending", &ZmqSocketStatus::pending),
          optional("dropped", &ZmqSocketStatus::dropped), optional("dead_letters", &ZmqSocketStatus::dead_letters),
          optional("idle_ms", &ZmqSocketStatus::idle_ms), optional("peer_list", &ZmqSocketStatus::peer_list)};

template <>
inline constexpr auto kFields<ZmqEntryInfo> =
    Table{required("entry", &ZmqEntryInfo::entry), optional("in_file", &ZmqEntryInfo::in_file),
          optional("group", &ZmqEntryInfo::group), optional("sockets", &ZmqEntryInfo::sockets)};

template <>
inline constexpr auto kFields<AddZmqEntryRequest> =
    Table{required("entry", &AddZmqEntryRequest::entry), optional("replace", &AddZmqEntryRequest::replace),
          optional("check_only", &AddZmqEntryRequest::check_only)};

template <>
inline constexpr auto kFields<RestoreZmqEntryRequest> = Table{required("entry", &RestoreZmqEntryRequest::entry)};

template <>
inline constexpr auto kFields<ResumeZmqEntryRequest> = Table{required("name", &ResumeZmqEntryRequest::name)};

template <>
inline constexpr auto kFields<RemoveZmqEntryRequest> = Table{required("name", &RemoveZmqEntryRequest::name)};

template <>
inline constexpr auto kFields<ListZmqEntriesRequest> =
    Table{optional("stored_only", &ListZmqEntriesRequest::stored_only)};

template <>
inline constexpr auto kFields<ZmqEntriesResponse> =
    Table{required("entries", &ZmqEntriesResponse::entries), optional("changed", &ZmqEntriesResponse::changed)};

}  // namespace sedge::codec
