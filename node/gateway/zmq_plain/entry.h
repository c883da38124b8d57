// One [[zmq_in]] or [[zmq_out]] table of the configuration (docs/reference/zmq-sockets.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sedge::gateway {

inline constexpr std::size_t kMaxZmqEntries = 64;  // of both kinds together
inline constexpr std::size_t kMaxSubscribePrefixes = 256, kMaxSubscribePrefixBytes = 255;
inline constexpr std::size_t kDefaultZmqPeers = 1'024, kMaxZmqPeers = 10'000;

enum class SocketKind : std::uint8_t { pull, sub, pub, push };

std::string_view to_string(SocketKind kind);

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
    std::string origin;  // for errors: `/etc/sedge/sedge.toml:12: [[zmq_in]] 1`
    SocketKind socket = SocketKind::pull;
    bool binds = true;
    ZmqEndpoint endpoint;
    std::string topic;
    std::size_t max_peers = kDefaultZmqPeers;  // for bind
    std::vector<std::string> subscribe{""};    // for SUB
    std::vector<std::string> keys{};           // for PUB and PUSH: key filters; empty: all records
    std::string group;                         // for PUSH; empty: the default
    bool starts_at_end = false;                // for PUSH
    std::optional<bool> curve;                 // the default depends on whether the node has keys
    std::string server_key;                    // for CURVE with connect: the path of a certificate, or a key in Z85
    std::string secret_key;                    // for CURVE: the path of the entry's own secret certificate

    bool is_input() const { return socket == SocketKind::pull || socket == SocketKind::sub; }
};

// Identifies an entry in the log, in metrics and in health: "pull bind tcp://*:5555".
std::string name_of(const ZmqEntry& entry);
// Of all entries together.
std::size_t max_peers_of(const std::vector<ZmqEntry>& entries);
// The consumer group of a PUSH entry. By default each entry of each node has its own, and so gets every record.
std::string group_of(const ZmqEntry& entry, std::string_view node_name);
// The entry's name in its group. It is the same after a restart.
std::string member_of(const ZmqEntry& entry, std::string_view node_name);

}  // namespace sedge::gateway
