// The fixed limits and times of the MQTT engine. Those that an operator can set are in MqttOptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace sedge::gateway::mqtt {

inline constexpr std::string_view kSessionsTopic = "__mqtt_sessions";
inline constexpr std::string_view kRetainedTopic = "__mqtt_retained";
inline constexpr std::string_view kTransactionalIdPrefix = "__mqtt_";  // then the node's name

// --- Of one client ---
inline constexpr std::size_t kMaxClientIdBytes = 256;
inline constexpr std::uint16_t kReceiveMaximum = 1'000;  // its unacknowledged publishes
inline constexpr std::uint16_t kDefaultSendWindow = 64;  // unacknowledged deliveries, without a Receive Maximum
inline constexpr std::uint16_t kMaxSendWindow = 256;
inline constexpr std::uint16_t kMaxTopicAliases = 16;
inline constexpr std::size_t kMaxSubscriptions = 1'000;
inline constexpr std::size_t kMaxSubscriptionBytes = 256U << 10;
inline constexpr std::size_t kMaxRetainedNameBytesInFlight = 64U << 10;
inline constexpr std::size_t kMaxUnsentBytes = 256U << 10;  // then deliveries wait in the log
inline constexpr std::size_t kMaxBacklogBytes = 16U << 10;  // of packets that must wait; then the node stops reading

// --- Of the node ---
inline constexpr std::size_t kMaxTotalInputBytes = 32U << 20;   // then the largest holder is disconnected
inline constexpr std::size_t kMaxTotalUnsentBytes = 32U << 20;  // then clients that do not read are disconnected
inline constexpr std::size_t kMaxTotalQueuedBytes = 16U << 20;  // of publishes that are not durable yet
inline constexpr std::size_t kMaxPartitionQueuedBytes = 2U << 20;
inline constexpr std::size_t kMaxTotalSubscriptionBytes = 64U << 20;
inline constexpr std::size_t kMaxCachedRecordBytes = 8U << 20;  // for subscribers that are behind
inline constexpr std::size_t kMaxShares = 1'000;                // different shared subscriptions, in the mesh
inline constexpr std::size_t kMeanSessionBytes = 1024;          // times max_sessions: all stored sessions

// --- Times ---
inline constexpr std::uint64_t kTickMs = 250;
inline constexpr std::uint64_t kConnectTimeoutMs = 10'000;    // until CONNECT
inline constexpr std::uint64_t kAcceptTimeoutMs = 30'000;     // from CONNECT until CONNACK
inline constexpr std::uint64_t kOldWillPatienceMs = 5'000;    // then CONNACK no longer waits for a will's topic
inline constexpr std::uint64_t kSubscribeTimeoutMs = 15'000;  // until SUBACK
inline constexpr std::uint64_t kLingerMs = 30'000;            // for packets that a closed connection left behind
inline constexpr std::uint64_t kStalledReaderMs = 2'000;      // without reading, while kMaxTotalUnsentBytes is reached
inline constexpr std::uint64_t kCheckpointMs = 1'000;         // how often a session stores what it has delivered
// A session that has delivered nothing stores its position after so many records.
inline constexpr std::uint64_t kCheckpointRecords = 100'000;

}  // namespace sedge::gateway::mqtt
