// What the MQTT engine is told about its node, and what it needs from the world besides native requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/codec/packets.h"
#include "node/gateway/session/memory_share.h"
#include "schema/mqtt/mqtt_limits.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/support/fair_shares.h"
#include "schema/user_id.h"

namespace sedge::gateway::mqtt {

// Chosen by the I/O layer; not 0, and never used again.
using ConnectionNumber = std::uint64_t;

struct MqttOptions {
    std::string node_name{};
    std::uint64_t seed = 0;         // random, and different at each start
    std::vector<MqttRule> rules{};  // of the file; the engine goes by them until it has listed the mesh's
    std::uint32_t max_packet_bytes = kDefaultMaxPacketBytes;
    std::uint32_t partitions = 1;  // of the rules' topics that the engine creates
    // Caps what clients ask for. It is also the expiry of a persistent session of MQTT 3.1.1.
    std::uint32_t max_session_expiry_s = 30 * 24 * 3600;
    // Of the whole mesh. Each node keeps the sessions and the retained messages in memory.
    std::size_t max_sessions = 100'000;
    std::size_t max_retained_bytes = 32U << 20;
    // Before version 5, a forbidden publish is acknowledged instead of ending the connection.
    bool drops_forbidden_publishes = false;
    // Clean sessions at this node may get a message of QoS 0 before it is stored; see EarlyLanes.
    bool delivers_early = false;
    // Users have permissions. On an open node everybody may write every topic.
    bool is_secured = false;
    std::string version = "sedge";  // for $SYS/broker/version
    bool notes_visits = false;      // see visit_record.h; logins must then have addresses
    MemoryShare* memory = nullptr;  // null: only the limits of engine_limits.h hold
};

struct MqttTime {
    std::uint64_t monotonic_ms = 0;
    std::uint64_t wall_ms = 0;  // Unix time, as the machine has it
    // The clocks by which things age: the wall clock while the mesh confirms it, or 0; and the time that this node has
    // run, over all its starts.
    std::uint64_t confirmed_wall_ms = 0;
    std::uint64_t running_ms = 0;
    std::uint64_t running_clock = 0;  // tells that one from other nodes'
};

// The outcome of a login.
struct MqttLogin {
    Reason reason = Reason::success;  // a failure goes into the CONNACK
    // The mesh's user, whose permissions apply. The admin may use all topics. So may a client without a user,
    // whose name is empty; its session has no owner while it is offline.
    std::string user{};
    UserId user_id = kUnknownUserId;
    std::string address{};  // of the client, for people
};

// Each has a counter and a rate-limited log line.
enum class MqttProblem : std::uint8_t {
    malformed,        // a packet breaks the protocol
    too_large,        // a packet or a message
    not_authorized,   // a publish, a subscription, a will, or another user's client id
    limit,            // of sessions, subscriptions, retained messages or memory
    timeout,          // keep-alive, or no CONNECT
    unavailable,      // the mesh cannot store or read at the moment
    skipped_records,  // records that are gone before a subscriber got them, or have no MQTT topic of their own
};
inline constexpr std::size_t kMqttProblems = 7;
// The enumerator's name.
std::string_view to_string(MqttProblem problem);

struct MqttCounters {
    // Totals.
    std::uint64_t connects = 0;  // accepted
    std::uint64_t takeovers = 0;
    std::uint64_t received_messages = 0;
    std::uint64_t sent_messages = 0;
    std::uint64_t wills = 0;
    std::uint64_t expired_sessions = 0;
    std::uint64_t rejected_retained = 0;  // at max_retained_bytes
    std::uint64_t rejected_wills = 0;     // at kMaxTotalWillBytes
    std::uint64_t dropped_publishes = 0;  // see drops_forbidden_publishes
    std::uint64_t unstored_messages = 0;  // of QoS 0, which were only relayed
    std::uint64_t early_deliveries = 0;   // see delivers_early
    std::uint64_t gaps = 0;               // that subscribers have skipped
    std::uint64_t received_bytes = 0, sent_bytes = 0;
    // At present. The sessions and the retained messages are those of the whole mesh.
    std::uint64_t connections = 0;
    std::uint64_t sessions = 0;
    std::uint64_t subscriptions = 0;  // of this node's connections
    std::uint64_t retained_messages = 0;
    std::uint64_t retained_bytes = 0;
    std::uint64_t buffered_bytes = 0;  // unsent packets, incomplete packets and publishes that are not durable yet
    std::uint64_t session_bytes = 0, max_session_bytes = 0;
    std::uint64_t shares = 0;
    std::uint64_t departed_clients = 0;
    std::uint64_t subscription_bytes = 0;
    std::uint64_t will_bytes = 0;
    std::uint64_t awaiting_memory = 0;  // clients
    std::uint64_t waited_ms = 0;        // by the oldest publish, for a seam or for its partition
    std::string stalled_share{};        // see SharePlanner::stalled_share()
    std::string slow_client{};          // one that keeps falling behind
    FairShares users{};                 // decides at the limits, and knows who is over its share
};

// No method may call the engine before it returns. After close(), and after MqttBroker::on_closed(), the engine does
// not name that connection again.
class MqttEnvironment {
  public:
    virtual ~MqttEnvironment() = default;

    virtual MqttTime now() = 0;
    // A CONNECT has arrived. Respond with MqttBroker::on_login(), also if there is nothing to check.
    virtual void authenticate(ConnectionNumber connection, std::optional<std::string_view> user,
                              std::optional<std::string_view> password) = 0;
    // Whole packets, of which the last ends with `payload`. Keep that, and no copy, until it has left. Report the bytes
    // of both with MqttBroker::on_sent().
    virtual void send(ConnectionNumber connection, Buffer packets, SharedBytes payload) = 0;
    // Back-pressure; a new connection is reading. The engine buffers the bytes of one read that was under way.
    virtual void set_reading(ConnectionNumber connection, bool is_reading) = 0;
    // Close the socket once the bytes that were sent have left, or after a short time.
    virtual void close(ConnectionNumber connection) = 0;
    // `connection` is 0 if the problem concerns none. `detail` may contain a client's text.
    virtual void on_problem(MqttProblem problem, ConnectionNumber connection, std::string_view detail) = 0;
};

}  // namespace sedge::gateway::mqtt
