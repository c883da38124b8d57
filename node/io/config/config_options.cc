#include "node/io/config/config_options.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "node/io/config/memory_plan.h"
#include "schema/topics/topic_config_names.h"
#include "node/core/membership/gossip_message.h"
#include "node/io/config/http_options.h"
#include "node/io/config/security_options.h"
#include "node/io/os/segment_size.h"
#include "schema/topics/automatic_settings.h"
#include "schema/support/closest_name.h"
#include "schema/support/default_port.h"
#include "schema/support/ipc_address.h"
#include "schema/limits.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kMiB = 1u << 20;
constexpr std::uint64_t kMostBudgetBytes = 64ull << 30;
// A node has four labels of its own, but reserving a fourth place would reject configurations that the first release
// accepts. Cluster::set_own_label() leaves out the least important one when all four are set.
constexpr std::size_t kReservedLabels = 3;
constexpr std::uint64_t kLeastSegmentBytes =
    8 * kMiB;  // batches of nearly the largest size still fit beside a checkpoint

std::string in_quotes(std::string_view text) {
    std::string out = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\') out += '\\';
        if (static_cast<unsigned char>(c) < ' ') {  // as TOML escapes them
            out += c < 0x10 ? "\\u000" : "\\u001";
            out += "0123456789abcdef"[c & 0xF];
        } else {
            out += c;
        }
    }
    return printable(out) + '"';
}

Status check_name(std::string_view name, std::string_view what) {
    constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (!name.empty() && name.size() <= limits::kMaxNodeNameBytes &&
        name.find_first_not_of(kAllowed) == std::string_view::npos)
        return {};
    return invalid_config(in_quotes(name) + " is not a " + std::string(what) +
                          ": letters, digits and . _ - only, at most " + std::to_string(limits::kMaxNodeNameBytes));
}

template <auto Member>
Status set_address(NodeConfig& config, std::string_view value) {
    auto address = parse_host_port(value);
    if (!address.ok()) return address.status();
    config.*Member = std::move(*address);
    return {};
}

template <auto Member>
Status set_flag(NodeConfig& config, std::string_view value) {
    const auto flag = parse_bool(value);
    if (!flag.ok()) return flag.status();
    config.*Member = *flag;
    return {};
}
template <auto Member>
std::string show_flag(const NodeConfig& config) {
    return config.*Member ? "true" : "false";
}

// A budget beyond the address space of a 32-bit machine is no limit there.
template <class Integer>
void assign_clamped(Integer& field, std::uint64_t value) {
    field = static_cast<Integer>(std::min<std::uint64_t>(value, std::numeric_limits<Integer>::max()));
}

template <auto Member, std::uint64_t least, std::uint64_t most>
Status set_number(NodeConfig& config, std::string_view value) {
    const auto number = parse_number(value, least, most);
    if (!number.ok()) return number.status();
    assign_clamped(config.*Member, *number);
    return {};
}
template <auto Member>
std::string show_number(const NodeConfig& config) {
    return std::to_string(config.*Member);
}

template <auto Member, std::uint64_t least, std::uint64_t most>
Status set_budget_count(NodeConfig& config, std::string_view value) {
    const auto number = parse_number(value, least, most);
    if (!number.ok()) return number.status();
    assign_clamped(config.broker.*Member, *number);
    return {};
}
template <auto Member>
std::string show_budget_count(const NodeConfig& config) {
    return std::to_string(config.broker.*Member);
}

Status set_default_replicas(NodeConfig& config, std::string_view value) {
    config.broker.default_replicas.reset();
    if (folded_name(value) == kAuto) return {};
    const auto number = parse_number(value, 1, limits::kMaxReplicas);
    if (!number.ok()) return invalid_config(number.status().message + ", or auto");
    config.broker.default_replicas = static_cast<std::uint32_t>(*number);
    return {};
}

Status check_range(std::string_view value, std::uint64_t bytes, std::uint64_t least, std::uint64_t most) {
    if (bytes >= least && bytes <= most) return {};
    return invalid_config(in_quotes(value) + " is not from " + format_size_bytes(least) + " to " +
                          format_size_bytes(most));
}

template <auto Member, std::uint64_t least, std::uint64_t most>
Status set_budget_bytes(NodeConfig& config, std::string_view value) {
    const auto bytes = parse_bytes(value);
    if (!bytes.ok()) return bytes.status();
    if (auto status = check_range(value, *bytes, least, most); !status.ok()) return status;
    assign_clamped(config.broker.*Member, *bytes);
    return {};
}
template <auto Member>
std::string show_budget_bytes(const NodeConfig& config) {
    return in_quotes(format_size_bytes(config.broker.*Member));
}

template <auto Member, std::uint64_t least_ms>
Status set_budget_ms(NodeConfig& config, std::string_view value) {
    const auto duration_ms = parse_time_span_ms(value);
    if (!duration_ms.ok()) return duration_ms.status();
    if (std::cmp_less(*duration_ms, least_ms))
        return invalid_config(in_quotes(value) + " is less than " + format_duration_ms(least_ms));
    constexpr std::uint64_t kCenturyMs = 36'500ull * 86'400'000;  // times are added to it
    if (*duration_ms > kCenturyMs)
        return invalid_config(in_quotes(value) + " is more than " + format_duration_ms(kCenturyMs));
    config.broker.*Member = *duration_ms;
    return {};
}
template <auto Member>
std::string show_budget_ms(const NodeConfig& config) {
    return in_quotes(format_duration_ms(config.broker.*Member));
}

template <auto Member, std::uint64_t least_ms, std::uint64_t most_ms>
Status set_gossip_ms(NodeConfig& config, std::string_view value) {
    const auto duration_ms = parse_time_span_ms(value);
    if (!duration_ms.ok()) return duration_ms.status();
    if (*duration_ms < least_ms || *duration_ms > most_ms)
        return invalid_config(in_quotes(value) + " is not from " + format_duration_ms(least_ms) + " to " +
                              format_duration_ms(most_ms));
    config.broker.membership.*Member = *duration_ms;
    return {};
}
template <auto Member>
std::string show_gossip_ms(const NodeConfig& config) {
    return in_quotes(format_duration_ms(config.broker.membership.*Member));
}

template <std::uint64_t BrokerOptions::*Field>
Status set_time_or_off(NodeConfig& config, std::string_view value) {
    if (value != "off" && value != "never" && !means_unlimited(value))
        return set_budget_ms<Field, 1'000>(config, value);
    config.broker.*Field = UINT64_MAX;
    return {};
}
template <std::uint64_t BrokerOptions::*Field>
std::string show_time_or_off(const NodeConfig& config) {
    return config.broker.*Field == UINT64_MAX ? "\"off\"" : show_budget_ms<Field>(config);
}

Status set_isr_wait(NodeConfig& config, std::string_view value) {
    if (!means_unlimited(value)) return set_budget_ms<&BrokerOptions::isr_wait_ms, 0>(config, value);
    config.broker.isr_wait_ms = UINT64_MAX;
    return {};
}
std::string show_isr_wait(const NodeConfig& config) {
    return config.broker.isr_wait_ms == UINT64_MAX ? "\"forever\""
                                                   : show_budget_ms<&BrokerOptions::isr_wait_ms>(config);
}

Status set_voters(NodeConfig& config, std::string_view value) {
    if (value != "1" && value != "3" && value != "5") return invalid_config(in_quotes(value) + " is not 1, 3 or 5");
    config.broker.voters = static_cast<std::size_t>(value.front() - '0');
    return {};
}

Status set_data(NodeConfig& config, std::string_view value) {
    if (value.empty()) return invalid_config("a directory is needed, for example /var/lib/sedge");
    // The node would create a directory with this odd name and start empty.
    const bool is_odd = value.find_first_of("~$\"' ") == 0 || value.ends_with(' ') || value.starts_with("\u00a0") ||
                        value.ends_with("\u00a0") ||
                        std::any_of(value.begin(), value.end(), [](unsigned char c) { return c < ' '; });
    if (is_odd && ::access(std::string(value).c_str(), F_OK) != 0)
        return invalid_config(in_quotes(value) +
                              " has a ~ or $ that no shell expanded, or stray quotes, spaces or control characters; " +
                              "give the full path, or create the directory if this is its name");
    config.data_directory = value;
    return {};
}

// A bare word is more likely a mistake than this machine's name, so only an address may lack its port.
Status set_listen(NodeConfig& config, std::string_view value) {
    const bool is_word = value.find(':') == std::string_view::npos &&
                         value.find_first_not_of("0123456789.*") != std::string_view::npos;
    return set_address<&NodeConfig::listen>(config, is_word ? std::string(value) : with_default_port(value));
}

Status set_ipc_listen(NodeConfig& config, std::string_view value) {
    if (is_ipc_address(value)) value.remove_prefix(kIpcScheme.size());
    if (const std::string problem = value.empty() ? "" : ipc_path_problem(value); !problem.empty())
        return invalid_config(in_quotes(value) + " " + problem);
    config.ipc_listen = value;
    return {};
}

Status set_name(NodeConfig& config, std::string_view value) {
    config.name = value;
    return check_name(value, "node name");
}

Status add_join(NodeConfig& config, std::string_view value) {
    auto address = parse_host_port(with_default_port(value));
    if (!address.ok()) return address.status();
    // Peers are one port above.
    if (address->port == 0 || address->port == std::numeric_limits<std::uint16_t>::max())
        return invalid_config(in_quotes(value) +
                              " is not the address that a member's clients use, for example 10.0.0.2:7701");
    config.join.push_back(std::move(*address));
    return {};
}
std::string show_join(const NodeConfig& config) {
    std::string out = "[";
    for (const auto& address : config.join) out += (out.size() > 1 ? ", " : "") + in_quotes(to_string(address));
    return out + "]";
}

std::string show_admin_keys(const NodeConfig& config) {
    std::string out = "[";
    for (const auto& path : config.admin_key_files) out += (out.size() > 1 ? ", " : "") + in_quotes(path);
    return out + "]";
}

Status add_label(NodeConfig& config, std::string_view value) {
    const auto equals = value.find('=');
    if (equals == std::string_view::npos)
        return invalid_config(in_quotes(value) + " is not KEY=VALUE, for example site=oslo");
    const auto key = value.substr(0, equals);
    if (auto status = check_name(key, "label's key"); !status.ok()) return status;
    // As peers take them: others would not hear of this node.
    if (key.starts_with("sedge."))
        return invalid_config("label " + in_quotes(key) + ": keys that begin with 'sedge.' are the node's own");
    if (value.size() - equals - 1 > gossip_limits::kMaxTextBytes)
        return invalid_config("label " + in_quotes(key) + ": its value may have " +
                              std::to_string(gossip_limits::kMaxTextBytes) + " bytes at most");
    if (config.labels.size() + kReservedLabels >= gossip_limits::kMaxLabels)
        return invalid_config("label " + in_quotes(key) + ": a node has " +
                              std::to_string(gossip_limits::kMaxLabels - kReservedLabels) + " labels at most");
    for (const auto& [existing, unused] : config.labels)
        if (existing == key) return invalid_config("label " + in_quotes(key) + " is given twice");
    config.labels.emplace_back(key, value.substr(equals + 1));
    return {};
}
std::string show_labels(const NodeConfig& config) {
    std::string out = "{";
    for (const auto& [key, value] : config.labels)
        out += (out.size() > 1 ? ", " : " ") + in_quotes(key) + " = " + in_quotes(value);
    return out + (out.size() > 1 ? " }" : "}");
}

Status set_log_level_option(NodeConfig& config, std::string_view value) {
    const auto level = log_level_from(folded_name(value) == "warn" ? "warning" : folded_name(value));
    if (!level) return invalid_config(in_quotes(value) + " is not debug, info, warning or error");
    config.log_level = *level;
    return {};
}

Status set_segment_bytes(NodeConfig& config, std::string_view value) {
    config.segment_bytes.reset();
    if (folded_name(value) == "auto") return {};
    const auto bytes = parse_bytes(value);
    if (!bytes.ok()) return bytes.status();
    if (auto status = check_range(value, *bytes, kLeastSegmentBytes, kLargestSegmentBytes); !status.ok()) return status;
    config.segment_bytes = *bytes;
    return {};
}

Status set_max_memory(NodeConfig& config, std::string_view value) {
    config.max_memory.reset();
    if (folded_name(value) == "auto") return {};
    const auto bytes = parse_bytes(value);
    if (!bytes.ok()) return bytes.status();
    config.max_memory = *bytes;
    return check_range(value, *bytes, MemoryPlan::kLeastBytes, kMostBudgetBytes);
}

std::string show_size_or_auto(std::optional<std::uint64_t> bytes) {
    return in_quotes(bytes ? format_size_bytes(*bytes) : "auto");
}

Status set_max_disk(NodeConfig& config, std::string_view value) {
    config.broker.max_disk_bytes = 0;
    if (folded_name(value) == "off") return {};
    const auto bytes = parse_bytes(value);
    if (!bytes.ok()) return bytes.status();
    if (*bytes == 0) return invalid_config(in_quotes(value) + " leaves no space at all; for no budget, say off");
    config.broker.max_disk_bytes = *bytes;
    return check_range(value, *bytes, 1, kMiB << 30);
}
std::string show_max_disk(const NodeConfig& config) {
    return in_quotes(config.broker.max_disk_bytes == 0 ? "off" : format_size_bytes(config.broker.max_disk_bytes));
}

Status set_when_full(NodeConfig& config, std::string_view value) {
    config.broker.drops_oldest_when_full = folded_name(value) == folded_name("drop-oldest");
    if (config.broker.drops_oldest_when_full || folded_name(value) == "refuse") return {};
    return invalid_config(in_quotes(value) + " is not refuse or drop-oldest");
}

template <auto Address>
std::string show_address(const NodeConfig& config) {
    return in_quotes(to_string((config.*Address)()));
}

using Kind = ConfigOption::Kind;
using B = BrokerOptions;
using M = MembershipOptions;
using N = NodeConfig;

const std::array kOptions{
    ConfigOption{"data", "--data", Kind::one, "DIR",
                 "the directory that holds everything the node must remember (default: /var/lib/sedge)", set_data,
                 [](const N& c) { return in_quotes(c.data_directory); }},
    ConfigOption{"data_in_memory", "--data-in-memory", Kind::one, "true|false",
                 "whether that directory may be on tmpfs or ramfs, where a reboot loses all records",
                 set_flag<&N::data_in_memory>, show_flag<&N::data_in_memory>},
    ConfigOption{"listen", "--listen", Kind::one, "HOST:PORT", "where clients connect (default: 127.0.0.1:7701)",
                 set_listen, [](const N& c) { return in_quotes(to_string(c.listen)); }},
    ConfigOption{"open", "--open", Kind::one, "true|false",
                 "whether a node without --mesh-secret may serve other machines, which can then do everything",
                 set_flag<&N::open>, show_flag<&N::open>},
    ConfigOption{"loopback", "--loopback", Kind::one, "true|false",
                 "whether a node that listens on a network address also serves clients and HTTP on 127.0.0.1",
                 set_flag<&N::loopback>, show_flag<&N::loopback>},
    ConfigOption{"ipc_listen", "--ipc-listen", Kind::one, "PATH",
                 "a unix socket for clients on this machine, who use ipc://PATH (default: none)", set_ipc_listen,
                 [](const N& c) { return in_quotes(c.ipc_listen); }},
    ConfigOption{"advertise", "--advertise", Kind::one, "HOST:PORT",
                 "the address at which others reach this node, as behind NAT (default: --listen)",
                 set_address<&N::advertise>, [](const N& c) { return in_quotes(to_string(c.advertised(c.listen))); }},
    ConfigOption{"advertise_peer", "--advertise-peer", Kind::one, "HOST:PORT",
                 "the address at which other nodes reach the peer port (default: --advertise, port + 1)",
                 set_address<&N::advertise_peer>,
                 [](const N& c) { return in_quotes(to_string(c.advertised_peer(c.listen, c.peer_address()))); }},
    ConfigOption{"advertise_stream", "--advertise-stream", Kind::one, "HOST:PORT",
                 "the address at which other nodes reach the stream port (default: --advertise-peer, port + 1)",
                 set_address<&N::advertise_stream>,
                 [](const N& c) {
                     const HostPort peers = c.peer_address();
                     return in_quotes(
                         to_string(c.advertised_stream(c.advertised_peer(c.listen, peers), peers, c.stream_address())));
                 }},
    ConfigOption{"peer_listen", "--peer-listen", Kind::one, "HOST:PORT", "where peers connect (default: port + 1)",
                 set_address<&N::peer_listen>, show_address<&N::peer_address>},
    ConfigOption{"stream_listen", "--stream-listen", Kind::one, "HOST:PORT",
                 "where followers subscribe to new records (default: port + 2)", set_address<&N::stream_listen>,
                 show_address<&N::stream_address>},
    ConfigOption{"http_listen", "--http-listen", Kind::one, "HOST:PORT",
                 "the console, the JSON API, /healthz and /metrics (default: port + 79)", set_address<&N::http_listen>,
                 show_address<&N::http_address>},
    ConfigOption{"http", "--http", Kind::one, "true|false", "whether to serve HTTP", set_flag<&N::http>,
                 show_flag<&N::http>},
    ConfigOption{"http_api", "--http-api", Kind::one, "auto|local|open|off",
                 "who gets the console and the JSON API; auto: this machine, and others if secured with TLS; open: "
                 "others even if the node is not secured",
                 set_http_api, show_http_api},
    ConfigOption{"http_hosts", "--http-host", Kind::list, "NAME",
                 "a further DNS name of the console and the API, as behind a proxy (repeatable)", add_http_host,
                 show_http_hosts, [](N& c) { c.http_policy.hosts.clear(); }},
    ConfigOption{"http_monitoring", "--http-monitoring", Kind::one, "auto|open|guarded|off",
                 "who gets /healthz and /metrics; auto: everybody, but a secured node shows names only after a login; "
                 "guarded: only those who get the API",
                 set_http_monitoring, show_http_monitoring},
    ConfigOption{"kafka_listen", "--kafka-listen", Kind::one, "HOST:PORT",
                 "where Kafka clients connect, such as 127.0.0.1:9092 (default: none)",
                 [](N& c, std::string_view value) { return set_kafka_address(c.kafka.listen, value); },
                 [](const N& c) { return show_kafka_address(c.kafka.listen); }},
    ConfigOption{"kafka_advertise", "--kafka-advertise", Kind::one, "HOST:PORT",
                 "the address at which Kafka clients reach this node (default: --kafka-listen)",
                 [](N& c, std::string_view value) { return set_kafka_address(c.kafka.advertise, value); },
                 [](const N& c) { return show_kafka_address(c.kafka.advertise); }},
    ConfigOption{"kafka_proxy", "--kafka-proxy", Kind::one, "true|false",
                 "Kafka clients see this node as the only broker, as behind NAT (default: false)",
                 [](N& c, std::string_view value) { return set_kafka_flag(c.kafka.is_proxy, value); },
                 [](const N& c) { return std::string(c.kafka.is_proxy ? "true" : "false"); }},
    ConfigOption{"kafka_plaintext", "--kafka-plaintext", Kind::one, "true|false",
                 "on a secured node, Kafka clients on other machines may log in without TLS (default: false)",
                 [](N& c, std::string_view value) { return set_kafka_flag(c.kafka.allows_plaintext, value); },
                 [](const N& c) { return std::string(c.kafka.allows_plaintext ? "true" : "false"); }},
    ConfigOption{"auto_create_topics", "--auto-create-topics", Kind::one, "true|false",
                 "create the topics that Kafka clients ask for (default: false)",
                 [](N& c, std::string_view value) { return set_kafka_flag(c.kafka.creates_topics, value); },
                 [](const N& c) { return std::string(c.kafka.creates_topics ? "true" : "false"); }},
    ConfigOption{"default_partitions", "--default-partitions", Kind::one, "N",
                 "the partitions of a topic that MQTT or a Kafka client creates (default: 1)",
                 set_default_partitions, [](const N& c) { return std::to_string(c.kafka.default_partitions); }},
    ConfigOption{"tls_cert", "--tls-cert", Kind::one, "FILE",
                 "the node's TLS certificate and its chain, as PEM; read again when it changes (default: none)",
                 set_tls_file<&TlsFiles::certificate>, [](const N& c) { return in_quotes(c.tls_files.certificate); }},
    ConfigOption{"tls_key", "--tls-key", Kind::one, "FILE", "the private key of that certificate (default: none)",
                 set_tls_file<&TlsFiles::key>, [](const N& c) { return in_quotes(c.tls_files.key); }},
    ConfigOption{"tls_client_ca", "--tls-client-ca", Kind::one, "FILE",
                 "accept client certificates of this CA; their common name is the user, or admin (default: none)",
                 set_tls_file<&TlsFiles::client_ca>, [](const N& c) { return in_quotes(c.tls_files.client_ca); }},
    ConfigOption{"join", "--join", Kind::list, "HOST:PORT",
                 "a member of the mesh to join, where its clients connect (repeatable)", add_join, show_join,
                 [](N& c) { c.join.clear(); }},
    ConfigOption{"bootstrap_expect", "--bootstrap-expect", Kind::one, "N",
                 "the number of nodes in --join, which create a mesh once all of them run without one; 0: only join",
                 set_number<&N::bootstrap_expect, 0, limits::kMaxNodes>, show_number<&N::bootstrap_expect>},
    ConfigOption{"discovery", "--discovery", Kind::one, "true|false",
                 "whether a node without a majority looks for its mesh's members on its subnet", set_flag<&N::discovery>, show_flag<&N::discovery>},
    ConfigOption{"name", "--name", Kind::one, "NAME", "the node's name (default: the host's; fixed once it has a mesh)",
                 set_name, [](const N& c) { return in_quotes(c.name); }},
    ConfigOption{"labels", "--label", Kind::list, "KEY=VALUE",
                 "what clients may choose nodes by, as site=oslo (repeatable)", add_label, show_labels,
                 [](N& c) { c.labels.clear(); }},
    ConfigOption{
        "mesh_secret", "--mesh-secret", Kind::one, "FILE",
        "mesh.key_secret from `sedge security init`: encrypts all connections and requires keys (default: none)",
        set_mesh_secret, [](const N& c) { return in_quotes(c.mesh_secret_file); }},
    ConfigOption{"admin_key", "--admin-key", Kind::list, "FILE",
                 "admin.key, the public key of the user who may do everything (repeatable)", add_admin_key,
                 show_admin_keys, clear_admin_keys},
    ConfigOption{"allow_plain", "--allow-plain", Kind::flag, "",
                 "also serve clients and nodes that do not encrypt, while a running mesh is being secured", set_allow_plain,
                 [](const N& c) { return std::string(c.security.allows_plain ? "true" : "false"); }},
    ConfigOption{"previous_mesh_secret", "--previous-mesh-secret", Kind::one, "FILE",
                 "also serve clients and nodes with this mesh key, while it is being replaced (default: none)",
                 set_previous_mesh_secret, [](const N& c) { return in_quotes(c.previous_mesh_secret_file); }},
    ConfigOption{"voters", "--voters", Kind::one, "1|3|5",
                 "how many nodes are to vote, once there are as many; the same on every node", set_voters,
                 show_budget_count<&B::voters>},
    ConfigOption{"probe_interval", "--probe-interval", Kind::one, "DURATION",
                 "how often another node is asked whether it lives", set_gossip_ms<&M::probe_interval_ms, 20, 60'000>,
                 show_gossip_ms<&M::probe_interval_ms>},
    ConfigOption{"probe_timeout", "--probe-timeout", Kind::one, "DURATION",
                 "how long it may take to answer, or longer on a long link; less than probe_interval",
                 set_gossip_ms<&M::ping_timeout_ms, 10, 30'000>, show_gossip_ms<&M::ping_timeout_ms>},
    ConfigOption{"broken_connection_timeout", "--broken-connection-timeout", Kind::one, "DURATION",
                 "a node whose connection broke counts as dead after it, unless it answers",
                 set_gossip_ms<&M::broken_connection_ms, 20, 60'000>, show_gossip_ms<&M::broken_connection_ms>},
    ConfigOption{"digest_interval", "--digest-interval", Kind::one, "DURATION",
                 "how often two nodes compare what they know of the mesh",
                 set_gossip_ms<&M::digest_interval_ms, 100, 3'600'000>, show_gossip_ms<&M::digest_interval_ms>},
    ConfigOption{"replica_lag", "--replica-lag", Kind::one, "DURATION",
                 "a replica that is behind for so long leaves the in-sync ones", set_budget_ms<&B::replica_lag_ms, 500>,
                 show_budget_ms<&B::replica_lag_ms>},
    ConfigOption{
        "isr_wait", "--isr-wait", Kind::one, "DURATION|forever",
        "how long a restarted replica waits to compare its log with another in-sync replica before it leads alone",
        set_isr_wait, show_isr_wait},
    ConfigOption{"rebuild_after", "--rebuild-after", Kind::one, "DURATION|off",
                 "other nodes take over the replicas of a node that is away for so long",
                 set_time_or_off<&B::rebuild_after_ms>, show_time_or_off<&B::rebuild_after_ms>},
    ConfigOption{"group_expiry", "--group-expiry", Kind::one, "DURATION|off",
                 "delete a consumer group that has had neither members nor commits for so long",
                 set_time_or_off<&B::group_expiry_ms>, show_time_or_off<&B::group_expiry_ms>},
    ConfigOption{"group_expiry_at_limit", "--group-expiry-at-limit", Kind::one, "DURATION|off",
                 "at a limit of groups or offsets, delete the longest-idle group if it has been idle for so long",
                 set_time_or_off<&B::group_expiry_at_limit_ms>, show_time_or_off<&B::group_expiry_at_limit_ms>},
    ConfigOption{"replace_voter", "--replace-voter", Kind::one, "DURATION",
                 "a voter that is dead for so long gives its vote to another node",
                 set_budget_ms<&B::replace_voter_ms, 1'000>, show_budget_ms<&B::replace_voter_ms>},
    ConfigOption{"log_level", "--log-level", Kind::one, "LEVEL", "debug, info, warning or error; SIGHUP reads it again",
                 set_log_level_option, [](const N& c) { return in_quotes(to_string(c.log_level)); }},
    ConfigOption{"trust_clock", "--trust-clock", Kind::flag, "",
                 "retention by time runs even if the system does not call its clock synchronised",
                 set_flag<&N::trust_clock>, show_flag<&N::trust_clock>},
    ConfigOption{"busy_poll", "--busy-poll", Kind::one, "true|false",
                 "stay awake between single records that are synced within 0.5 ms: faster answers for more processor "
                 "time (default: true)",
                 set_flag<&N::busy_poll>, show_flag<&N::busy_poll>},
    ConfigOption{"max_connections", "--max-connections", Kind::one, "N", "clients connected at once; more have to wait",
                 set_number<&N::max_connections, 1, 100'000>, show_number<&N::max_connections>},
    ConfigOption{"max_disk", "--max-disk", Kind::one, "SIZE",
                 "the most that the data directory may take (default: off)", set_max_disk, show_max_disk},
    ConfigOption{"when_full", "--when-full", Kind::one, "refuse|drop-oldest",
                 "at max_disk or on a full disk: refuse new records, or drop the oldest (default: refuse)",
                 set_when_full,
                 [](const N& c) { return in_quotes(c.broker.drops_oldest_when_full ? "drop-oldest" : "refuse"); }},
    ConfigOption{"segment_bytes", "--segment-bytes", Kind::one, "SIZE",
                 "the size of a journal segment (default: auto, a hundredth of the disk, 16MB to 256MB)",
                 set_segment_bytes, [](const N& c) { return show_size_or_auto(c.segment_bytes); }},
    ConfigOption{"cut_off_bytes", "--cut-off-bytes", Kind::one, "SIZE",
                 "files with records that were cut off after a leader died; the oldest go. 0: none are kept",
                 set_budget_bytes<&B::cut_off_bytes, 0, kMostBudgetBytes>, show_budget_bytes<&B::cut_off_bytes>},
    ConfigOption{"move_rate", "--move-rate", Kind::one, "SIZE",
                 "bytes a second that the node sends to the new replicas of moves; 0 is no limit",
                 set_budget_bytes<&B::move_bytes_per_second, 0, kMostBudgetBytes>,
                 show_budget_bytes<&B::move_bytes_per_second>},
    ConfigOption{"scrub_rate", "--scrub-rate", Kind::one, "SIZE",
                 "bytes a second that the background scrub verifies; 0 turns it off",
                 set_budget_bytes<&B::scrub_bytes_per_second, 0, kMostBudgetBytes>,
                 show_budget_bytes<&B::scrub_bytes_per_second>},
    ConfigOption{"compaction_rate", "--compaction-rate", Kind::one, "SIZE",
                 "bytes a second that background compaction reads; 0 is no limit",
                 set_budget_bytes<&B::compaction_bytes_per_second, 0, kMostBudgetBytes>,
                 show_budget_bytes<&B::compaction_bytes_per_second>},
    ConfigOption{"compaction_memory", "--compaction-memory", Kind::one, "SIZE",
                 "memory for the keys of a compaction pass; more keys take more passes",
                 set_budget_bytes<&B::compaction_memory_bytes, 4096, 1u << 30>,
                 show_budget_bytes<&B::compaction_memory_bytes>},
    ConfigOption{"key_index_memory", "--key-index-memory", Kind::one, "SIZE",
                 "memory for the indexes of keys, which get, conditions and two-way links use",
                 set_budget_bytes<&B::key_index_bytes, 4096, kMostBudgetBytes>, show_budget_bytes<&B::key_index_bytes>},
    ConfigOption{"read_threads", "--read-threads", Kind::one, "N", "threads that read old records from the disk",
                 set_number<&N::read_threads, 1, 16>, show_number<&N::read_threads>},
    ConfigOption{"max_memory", "--max-memory", Kind::one, "SIZE",
                 "memory for the messages of all clients (default: auto, half of the machine's, at most 512MB)",
                 set_max_memory, [](const N& c) { return show_size_or_auto(c.max_memory); }},
    ConfigOption{"recent_bytes", "--recent-bytes", Kind::one, "SIZE", "newest records kept in memory for consumers",
                 set_budget_bytes<&B::recent_bytes, 0, kMostBudgetBytes>, show_budget_bytes<&B::recent_bytes>},
    ConfigOption{"max_unsynced_bytes", "--max-unsynced-bytes", Kind::one, "SIZE",
                 "records accepted but not yet on the disk; above it clients have to wait",
                 set_budget_bytes<&B::max_unsynced_bytes, kMiB, kMostBudgetBytes>,
                 show_budget_bytes<&B::max_unsynced_bytes>},
    ConfigOption{"max_reply_bytes", "--max-reply-bytes", Kind::one, "SIZE", "unread responses of all clients",
                 set_budget_bytes<&B::max_reply_bytes, kMiB, kMostBudgetBytes>, show_budget_bytes<&B::max_reply_bytes>},
    ConfigOption{"max_reply_bytes_per_connection", "--max-reply-bytes-per-connection", Kind::one, "SIZE",
                 "unread responses of one client",
                 set_budget_bytes<&B::max_reply_bytes_per_connection, kMiB, kMostBudgetBytes>,
                 show_budget_bytes<&B::max_reply_bytes_per_connection>},
    ConfigOption{"max_waiting_fetches", "--max-waiting-fetches", Kind::one, "N",
                 "fetches that wait for records, in all", set_budget_count<&B::max_waiting_fetches, 1, 10'000'000>,
                 show_budget_count<&B::max_waiting_fetches>},
    ConfigOption{"max_waiting_fetches_per_connection", "--max-waiting-fetches-per-connection", Kind::one, "N",
                 "fetches of one client that wait for records",
                 set_budget_count<&B::max_waiting_fetches_per_connection, 1, 1'000'000>,
                 show_budget_count<&B::max_waiting_fetches_per_connection>},
    ConfigOption{"max_producers_per_partition", "--max-producers-per-partition", Kind::one, "N",
                 "idempotent producers remembered in each partition",
                 set_budget_count<&B::max_producers_per_partition, 1, 1'000'000>,
                 show_budget_count<&B::max_producers_per_partition>},
    ConfigOption{"producer_expiry", "--producer-expiry", Kind::one, "DURATION",
                 "an idle producer is forgotten after it", set_budget_ms<&B::producer_expiry_ms, 60'000>,
                 show_budget_ms<&B::producer_expiry_ms>},
    ConfigOption{"max_transactional_ids", "--max-transactional-ids", Kind::one, "N",
                 "transactional ids that the coordinator keeps",
                 set_budget_count<&B::max_transactional_ids, 1, 1'000'000>,
                 show_budget_count<&B::max_transactional_ids>},
    ConfigOption{"transactional_id_expiry", "--transactional-id-expiry", Kind::one, "DURATION",
                 "an idle transactional id is forgotten after it",
                 set_budget_ms<&B::transactional_id_expiry_ms, 60'000>, show_budget_ms<&B::transactional_id_expiry_ms>},
    ConfigOption{"transaction_warning", "--transaction-warning", Kind::one, "DURATION",
                 "health names a transaction that is open for so long",
                 set_budget_ms<&B::transaction_warning_ms, 1'000>, show_budget_ms<&B::transaction_warning_ms>},
    ConfigOption{
        "default_replicas", "--default-replicas", Kind::one, "N|auto", "the replicas of new topics that name no number; auto: one on each node, at most 3",
        set_default_replicas, [](const N& c) { return c.broker.default_replicas ? std::to_string(*c.broker.default_replicas) : in_quotes(kAuto); }},
    ConfigOption{"default_retention", "--default-retention", Kind::one, "DURATION",
                 "the retention of new topics that set none", set_budget_ms<&B::default_retention_ms, 1'000>,
                 show_budget_ms<&B::default_retention_ms>},
    ConfigOption{"segment_max_age", "--segment-max-age", Kind::one, "DURATION",
                 "a journal file is finished after it, so that old records can leave the disk",
                 set_budget_ms<&B::segment_max_age_ms, 1'000>, show_budget_ms<&B::segment_max_age_ms>},
    ConfigOption{"retention_check_interval", "--retention-check-interval", Kind::one, "DURATION",
                 "how often retention looks for old records", set_budget_ms<&B::retention_check_interval_ms, 10>,
                 show_budget_ms<&B::retention_check_interval_ms>},
};

}  // namespace

std::span<const ConfigOption> config_options() {
    static const std::vector<ConfigOption> all = with_mqtt_options(kOptions);
    return all;
}

std::string environment_name(const ConfigOption& option) {
    std::string name = "SEDGE_";
    for (const char c : option.key) name += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    return name;
}

}  // namespace sedge::node
