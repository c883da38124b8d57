// How a daemon was told to run: options over environment (SEDGE_*) over the file (TOML) over defaults.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/api/options.h"
#include "node/gateway/http/http_policy.h"
#include "node/gateway/plain_sockets/entry.h"
#include "node/io/config/config_values.h"
#include "node/io/config/kafka_options.h"
#include "node/io/config/mqtt_options.h"
#include "node/io/config/socket_security.h"
#include "node/io/config/tls_context.h"
#include "node/io/os/log.h"
#include "schema/status.h"

namespace sedge::node {

struct NodeConfig {
    std::string data_directory = "/var/lib/sedge";
    bool data_in_memory = false;  // that directory may be on tmpfs or ramfs
    bool open = false;            // without keys, the node may serve other machines
    HostPort listen{"127.0.0.1", 7701};
    std::optional<HostPort> peer_listen;    // default: listen's host, port + 1
    std::optional<HostPort> stream_listen;  // the peer address's host, listen's port + 2
    std::optional<HostPort> http_listen;    // port + 79
    std::string ipc_listen;                 // the path of a unix socket for clients; empty: none
    bool loopback = true;  // clients and HTTP are also served on 127.0.0.1
    bool http = true;
    gateway::HttpPolicy http_policy;  // as configured; see http_policy_of()
    KafkaOptions kafka;
    MqttPortOptions mqtt;
    TlsFiles tls_files;
    std::shared_ptr<const TlsContext> tls;     // loaded from them; null without TLS
    std::optional<HostPort> advertise;         // what others are told; default: where the node listens
    std::optional<HostPort> advertise_peer;    // what other nodes are told; default: see advertised_peer()
    std::optional<HostPort> advertise_stream;  // default: see advertised_stream()
    std::string own_address;  // found at the start, see OwnHost
    std::vector<HostPort> join;
    std::size_t bootstrap_expect = 0;
    bool discovery = false;
    std::string name;  // default: the host's name
    std::vector<std::pair<std::string, std::string>> labels;
    LogLevel log_level = LogLevel::info;
    bool trust_clock = false;
    bool busy_poll = true;
    std::size_t max_connections = 1024;
    std::optional<std::uint64_t> segment_bytes;  // default: by the size of the disk
    std::optional<std::uint64_t> max_memory;     // default: see MemoryPlan
    std::size_t read_threads = 1;
    SocketSecurity security;
    std::vector<CurveKey> admin_keys;
    std::string mesh_secret_file, previous_mesh_secret_file;  // where the keys were read from
    std::vector<std::string> admin_key_files;
    std::vector<gateway::ZmqEntry> zmq_entries;
    BrokerOptions broker;  // budgets only; names and ids are filled in at the start

    HostPort http_address() const;
    HostPort peer_address() const;
    HostPort stream_address() const;
    // True if the options leave open which host is advertised.
    bool needs_own_host() const;
    // What clients are told, if the node listens for them there. An address that means "every" is none to connect to:
    // then its host is `own_address`, or else the node's name.
    HostPort advertised(HostPort listening) const;
    // What other nodes are told, given the bound addresses: `advertise_peer`, or else the advertised host. A peer port
    // that is one above the client port is advertised as one above the advertised port, so that a mapped range of ports
    // works.
    HostPort advertised_peer(const HostPort& clients, const HostPort& peers) const;
    // What followers are told: `advertise_stream`, or else an address that relates to `told_peer` as the bound `stream`
    // does to `peers`.
    HostPort advertised_stream(const HostPort& told_peer, const HostPort& peers, const HostPort& stream) const;
};

// What to do with a command line.
struct Invocation {
    enum class Action { run, check, probe, ready, new_identity, exit };
    Action action = Action::run;
    int exit_status = 0;      // of `exit`
    std::string output;       // of `check` and `exit`: for stdout if the exit status is 0, else for stderr
    std::string new_mesh_id;  // of `new_identity`; empty: a random one
    std::string config_file;  // empty: none was read
    NodeConfig config;
    std::vector<std::string> warnings;  // about settings that are valid but probably a mistake
};

using Environment = std::function<std::optional<std::string>(const std::string& name)>;
// The process's own.
std::optional<std::string> process_environment(const std::string& name);

// Never fails: what is wrong is an `exit` with status 2, whose output says where it stands and what would be right.
Invocation read_invocation(const std::vector<std::string>& arguments, const Environment& environment);

}  // namespace sedge::node
