// The plain ZeroMQ sockets that a mesh stores, and the requests that manage them (protocol/zmq-entries.md). The
// requests need protocol version 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxStoredZmqEntries = 64;
inline constexpr std::size_t kMaxListedZmqPeers = 100;  // of one socket
}  // namespace limits

// Followed by a stored entry's name, it is that entry's group by default.
inline constexpr std::string_view kEntryGroupPrefix = "zmq.";

struct ZmqSetting {
    std::string key, value;

    bool operator==(const ZmqSetting&) const = default;
};

struct ZmqDefinition {
    std::string name;
    bool input = false;     // it fills the topic
    std::string socket{};   // the type of the node's socket, such as "pull"
    bool connects = false;  // or else it binds
    std::string address{};
    std::string topic{};
    std::vector<std::string> nodes{};  // empty: all
    // The other keys of an entry in a node's file. A key with a list of values comes once for each.
    std::vector<ZmqSetting> config{};

    bool operator==(const ZmqDefinition&) const = default;
};

// The values of ZmqSocketStatus::state.
namespace socket_state {
inline constexpr std::string_view kStarting = "starting", kRunning = "running", kStuck = "stuck", kFailed = "failed",
                                  kStopping = "stopping", kPaused = "paused", kUnknown = "unknown";
}

struct ZmqPeerInfo {
    std::string address{};
    std::string user{};  // empty: the peer has not logged in
    std::string job{};   // "TOPIC/PARTITION/OFFSET"; empty: the peer has none
    std::uint64_t job_ms = 0;
    std::uint32_t attempt = 0;  // from 1

    bool operator==(const ZmqPeerInfo&) const = default;
};

// One entry at one node. The counts begin when the node opens the socket.
struct ZmqSocketStatus {
    std::string node{};
    std::string state{};
    std::string cause{};  // of the state, or of a missing peer
    std::uint64_t peers = 0;
    std::uint64_t records = 0;
    std::uint64_t pending = 0;
    std::uint64_t dropped = 0;
    std::uint64_t dead_letters = 0;
    std::optional<std::uint64_t> idle_ms{};  // since the last record
    std::vector<ZmqPeerInfo> peer_list{};    // those with the oldest jobs first

    bool operator==(const ZmqSocketStatus&) const = default;
};

struct ZmqEntryInfo {
    ZmqDefinition entry;
    bool in_file = false;
    std::string group{};
    std::vector<ZmqSocketStatus> sockets{};

    bool operator==(const ZmqEntryInfo&) const = default;
};

// "add_zmq_entry"
struct AddZmqEntryRequest {
    ZmqDefinition entry;
    bool replace = false;
    bool check_only = false;  // the response is as usual, but nothing is stored; needs feature level 5
};

// "restore_zmq_entry": adds an entry, paused if it connects. An entry that the mesh has already stays as it is.
struct RestoreZmqEntryRequest {
    ZmqDefinition entry;
};

// "resume_zmq_entry"
struct ResumeZmqEntryRequest {
    std::string_view name;
};

// "remove_zmq_entry"
struct RemoveZmqEntryRequest {
    std::string_view name;
};

// "list_zmq_entries"
struct ListZmqEntriesRequest {
    bool stored_only = false;  // without sockets and the entries of files, for which the node asks the others
};

// To all of these. A change lists no entries.
struct ZmqEntriesResponse {
    std::vector<ZmqEntryInfo> entries{};
    bool changed = false;
};

}  // namespace sedge
