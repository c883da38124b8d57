#include "node/core/report/limit_table.h"

#include <algorithm>
#include <array>

namespace sedge::node {
namespace {

constexpr LimitRow::Scope kOfMesh = LimitRow::Scope::mesh, kOfNode = LimitRow::Scope::node;

constexpr std::string_view kDeleteGroups =
    "delete unused groups (sedge group list, sedge group delete), or start the nodes with --group-expiry-at-limit 1h";
constexpr std::string_view kEndTransactions =
    "end or abort transactions (sedge transaction list, sedge transaction abort)";
constexpr std::string_view kEndMqttSessions =
    "raise --mqtt-max-sessions, or lower --mqtt-max-session-expiry so that absent clients expire sooner, or use `sedge "
    "mqtt client delete`";

constexpr std::array kLimitRows{
    LimitRow{LimitId::nodes, "nodes", kOfMesh, "nodes", "remove the nodes that are gone (sedge node remove)"},
    LimitRow{LimitId::forced_quorums, "forced_quorums", kOfMesh, "forced quorums",
             "restore a backup into a new mesh (sedge backup, sedge restore)"},
    LimitRow{LimitId::topics, "topics", kOfMesh, "topics", "delete topics (sedge topic delete)"},
    LimitRow{LimitId::partitions, "partitions", kOfMesh, "partitions, of which a compacted one may count as two",
             "delete topics, or raise --segment-bytes on all nodes"},
    LimitRow{LimitId::registers, "registers", kOfMesh, "bytes for the metadata of topics, partitions and users",
             "delete topics or users, or raise --segment-bytes on all nodes"},
    LimitRow{LimitId::users, "users", kOfMesh, "users", "remove users (sedge user remove)"},
    LimitRow{LimitId::user_permissions, "user_permissions", kOfMesh, "permissions",
             "replace some of them by a prefix, such as 'plant.*'", true},
    LimitRow{LimitId::links, "links", kOfMesh, "links", "delete links (sedge link delete)"},
    LimitRow{LimitId::link_bytes, "link_bytes", kOfMesh, "bytes for the definitions of links",
             "use patterns with '*', or delete links"},
    LimitRow{LimitId::sites, "sites", kOfMesh, "sites",
             "forget those that are gone (sedge site forget), or add a hub; larger segments (--segment-bytes) raise "
             "only a limit that is below 4000"},
    LimitRow{LimitId::groups, "groups", kOfMesh, "consumer groups", kDeleteGroups},
    LimitRow{LimitId::group_offsets, "group_offsets", kOfMesh, "committed offsets of groups", kDeleteGroups},
    LimitRow{LimitId::group_metadata, "group_metadata", kOfMesh, "bytes for the metadata of groups' offsets",
             kDeleteGroups},
    LimitRow{LimitId::group_members, "group_members", kOfMesh, "members of groups",
             "stop consumers; a dead one leaves when its session ends"},
    LimitRow{LimitId::group_partitions, "group_partitions", kOfMesh, "partitions assigned to members of groups",
             "stop consumers, or let them read fewer topics"},
    LimitRow{LimitId::group_subscriptions, "group_subscriptions", kOfMesh,
             "bytes for the subscriptions and assignments of Kafka's groups",
             "stop consumers, or let them read fewer topics"},
    LimitRow{LimitId::group_size, "group_size", kOfMesh, "members", "stop some of them, or split the group", true},
    LimitRow{LimitId::transactional_ids, "transactional_ids", kOfMesh, "transactional ids",
             "reuse ids, or raise --max-transactional-ids; an id that is idle for 10 minutes gives up its place"},
    LimitRow{LimitId::open_transactions, "open_transactions", kOfNode, "open transactions", kEndTransactions},
    LimitRow{LimitId::partition_transactions, "partition_transactions", kOfNode, "open transactions", kEndTransactions,
             true},
    LimitRow{LimitId::producers, "producers", kOfNode, "remembered idempotent producers",
             "the node forgets the one idle longest; let programs keep their producers, or lower --producer-expiry"},
    LimitRow{
        LimitId::cursors, "cursors", kOfNode, "bytes for the cursors of copied partitions",
        "raise --segment-bytes, or delete topics that receive copies; this counts all cursors, and the topic's twice",
        true},
    LimitRow{LimitId::partition_cursors, "partition_cursors", kOfNode, "cursors of source partitions",
             "copy further sources into another topic", true},
    LimitRow{LimitId::partition_gaps, "partition_gaps", kOfNode, "gaps in the offsets",
             "let retention pass the gaps, or purge the records before them (sedge topic purge)", true},
    LimitRow{LimitId::key_index, "key_index", kOfNode, "bytes for the indexes of keys",
             "raise --key-index-memory, or delete keys and compact their topics after tombstone_retention; a topic "
             "that is linked both ways does "
             "not converge without its index"},
    LimitRow{LimitId::waiting_fetches, "waiting_fetches", kOfNode, "waiting requests",
             "stop consumers, or raise --max-waiting-fetches"},
    LimitRow{LimitId::client_connections, "client_connections", kOfNode, "connections at the client port",
             "close clients, or raise --max-connections and the limit of open files"},
    LimitRow{LimitId::peer_connections, "peer_connections", kOfNode, "connections at the peer port",
             "keep other programs off that port, or raise the limit of open files"},
    LimitRow{LimitId::http_connections, "http_connections", kOfNode, "connections at the HTTP port",
             "a new one replaces the one idle longest, and API requests beyond 96 are refused; spread the clients over "
             "more nodes"},
    LimitRow{LimitId::kafka_connections, "kafka_connections", kOfNode, "connections at the Kafka port",
             "close clients, or spread them over more nodes"},
    LimitRow{LimitId::zmq_peers, "zmq_peers", kOfNode, "peers",
             "close peers, or raise the entry's max_peers and the limit of open files", true},
    LimitRow{LimitId::mqtt_connections, "mqtt_connections", kOfNode, "connected MQTT clients",
             "raise --mqtt-max-connections and the limit of open files, or spread the clients over more nodes"},
    LimitRow{LimitId::mqtt_sessions, "mqtt_sessions", kOfMesh, "MQTT sessions", kEndMqttSessions},
    LimitRow{LimitId::mqtt_session_bytes, "mqtt_session_bytes", kOfMesh, "bytes for MQTT sessions", kEndMqttSessions},
    LimitRow{LimitId::mqtt_retained, "mqtt_retained", kOfMesh, "bytes for retained MQTT messages",
             "clear retained messages (sedge mqtt retained clear), or raise --mqtt-max-retained"},
    LimitRow{LimitId::mqtt_shares, "mqtt_shares", kOfMesh, "shared MQTT subscriptions",
             "unsubscribe from unused shares, or let their sessions expire"},
    LimitRow{LimitId::mqtt_departed, "mqtt_departed", kOfMesh, "departed MQTT clients in its list",
             "the oldest are forgotten; give devices fixed client ids, or use `sedge mqtt client delete`"},
    LimitRow{LimitId::mqtt_subscriptions, "mqtt_subscriptions", kOfNode, "bytes for MQTT subscriptions",
             "use wildcards instead of many filters, or spread the clients over more nodes"},
    LimitRow{LimitId::mqtt_wills, "mqtt_wills", kOfNode, "bytes for MQTT wills",
             "use smaller wills, or spread the clients over more nodes"},
};

constexpr bool has_each_limit_in_order() {
    for (std::size_t i = 0; i < kLimitRows.size(); ++i)
        if (static_cast<std::size_t>(kLimitRows[i].id) != i) return false;
    return kLimitRows.back().id == LimitId::mqtt_wills;
}
static_assert(has_each_limit_in_order(), "kLimitRows must list every LimitId in its order");

}  // namespace

std::span<const LimitRow> limit_table() { return kLimitRows; }

const LimitRow& limit_row(LimitId id) { return kLimitRows.at(static_cast<std::size_t>(id)); }

const LimitRow* find_limit(std::string_view name) {
    const auto found = std::ranges::find(kLimitRows, name, &LimitRow::name);
    return found == kLimitRows.end() ? nullptr : &*found;
}

}  // namespace sedge::node
