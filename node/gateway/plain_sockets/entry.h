// The settings of one plain socket, from a node's file or from the mesh (docs/reference/zmq-sockets.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/plain_sockets/message_format.h"
#include "node/gateway/session/memory_share.h"
#include "schema/limits.h"
#include "schema/zmq_entries.h"

namespace sedge::gateway {

inline constexpr std::size_t kMaxZmqEntries = 64;  // of both kinds together
inline constexpr std::size_t kMaxSubscribePrefixes = 256, kMaxSubscribePrefixBytes = 255;
inline constexpr std::size_t kDefaultZmqPeers = 1'024, kMaxZmqPeers = 10'000;
inline constexpr std::uint32_t kDefaultJobRetries = 3, kMaxJobRetries = 1'000'000;

enum class SocketKind : std::uint8_t { pull, sub, pub, push, rep, req };

std::string_view to_string(SocketKind kind);
// The type of a peer, in capitals.
const char* counterpart_of(SocketKind kind);

struct ZmqEndpoint {
    std::string host;  // for tcp://; IPv6 without brackets
    std::uint16_t port = 0;
    std::string ipc_path;  // for ipc://

    bool is_ipc() const { return !ipc_path.empty(); }
    bool operator==(const ZmqEndpoint&) const = default;
};

// "tcp://host:port" or "ipc://path".
std::string to_string(const ZmqEndpoint& endpoint);

struct ZmqEntry {
    std::string stored_name;  // empty for an entry of a file
    std::string origin;       // for errors: `/etc/sedge/sedge.toml:12: [[zmq_in]] 1`
    SocketKind socket = SocketKind::pull;
    bool is_in_table_of_inputs = false;  // REP is an input or an output
    bool binds = true;
    ZmqEndpoint endpoint;
    std::string topic;
    std::size_t max_peers = kDefaultZmqPeers;      // for bind
    bool is_single = false;                        // for a stored entry that binds
    std::vector<std::string> subscribe{""};        // for SUB
    std::size_t value_frame = kDefaultValueFrame;  // for inputs
    std::string key_delimiter;                     // for inputs; empty: a single frame has no key
    std::string reply = "OK";                      // for a REP input
    std::string results;                           // for a REP input and for workers: a topic; empty: none
    std::vector<std::string> keys{};               // for outputs: key filters; empty: all records
    std::string group;                             // empty: the default; for PUB, none
    bool starts_at_end = false;                    // with a group
    bool sends_last_values = false;                // for PUB
    std::uint32_t retries = kDefaultJobRetries;    // for workers
    std::string dead_letter;                       // for workers; empty: none
    std::uint64_t job_timeout_ms = 0;              // for workers; 0: none
    std::optional<std::uint64_t> retry_pause_ms;   // for workers; none: it grows
    bool keeps_key_order = true;                   // for workers
    std::optional<std::string> stop_reply;         // for REQ workers that wait when the socket closes
    std::optional<bool> curve;                     // the default depends on whether the node has keys
    std::string server_key;                        // for CURVE with connect: the path of a certificate, or a key in Z85
    std::string secret_key;                        // for CURVE: the path of the entry's own secret certificate
    std::vector<ZmqSetting> given{};               // the optional keys, as they were written
    // The node sets these when it opens the socket.
    std::size_t max_message_bytes = limits::kMaxMessageBytes;  // that this node can hold
    bool has_moved = false;                                    // another node has served the peers last
    // Of the messages that all sockets receive, and of those that they send. Null: only each socket's own limits hold.
    MemoryShare* input_memory = nullptr;
    MemoryShare* output_memory = nullptr;

    bool is_input() const {
        return socket == SocketKind::pull || socket == SocketKind::sub ||
               (socket == SocketKind::rep && is_in_table_of_inputs);
    }
    // One node at a time runs it.
    bool has_runner() const { return !stored_name.empty() && (!binds || is_single); }
    bool has_requests() const { return socket == SocketKind::rep || socket == SocketKind::req; }
    bool has_workers() const { return has_requests() && !is_input(); }
    // It commits a record when the peer's machine has received it.
    bool waits_for_deliveries() const {
        return socket == SocketKind::push || (socket == SocketKind::pub && !group.empty());
    }
    bool has_group() const { return waits_for_deliveries() || has_workers(); }
    bool follows_subscriptions() const { return socket == SocketKind::pub && (sends_last_values || has_group()); }
};

// Identifies an entry in the log, in metrics and in health: "pull bind tcp://*:5555".
std::string name_of(const ZmqEntry& entry);
// The consumer group of an entry that has one. By default each entry has its own, and so gets every record. The
// nodes that run a stored entry share that.
std::string group_of(const ZmqEntry& entry, std::string_view node_name);
// The entry's name in its group. It is the same after a restart.
std::string member_of(const ZmqEntry& entry, std::string_view node_name);

}  // namespace sedge::gateway
