// The fixed limits and times of the MQTT engine. Those that an operator can set are in MqttOptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "schema/topics/mqtt_topics.h"

namespace sedge::gateway::mqtt {

inline constexpr std::string_view kSessionsTopic = kMqttSessionsTopic;
inline constexpr std::string_view kRetainedTopic = kMqttRetainedTopic;
inline constexpr std::string_view kTransactionalIdPrefix = "__mqtt_";  // then the node's name

// --- Of one client ---
inline constexpr std::size_t kMaxClientIdBytes = 256;
inline constexpr std::uint16_t kReceiveMaximum = 1'000;  // its unacknowledged publishes
// Its unacknowledged deliveries: without and with a Receive Maximum; and once it has acknowledged a batch.
inline constexpr std::uint16_t kDefaultSendWindow = 64, kStatedSendWindow = 256, kMaxSendWindow = 1'024;
inline constexpr std::size_t kMaxWideWindowBytes = 4U << 20;  // then only the first two windows apply
inline constexpr std::size_t kMaxCopies = 16;  // of one message; with more identifiers, one PUBLISH has them all
inline constexpr std::uint16_t kMaxTopicAliases = 16;
inline constexpr std::size_t kMaxSubscriptions = 10'000;
inline constexpr std::size_t kMaxSubscriptionBytes = 3U << 20;  // each counts about 200 bytes beside its filter
inline constexpr std::size_t kMaxSharedFilterBytes = 1024;
// QoS 2 publishes without their PUBREL; and while the mesh's sessions are
// at their limit of bytes.
inline constexpr std::size_t kMaxUnreleased = 10'000, kMaxUnreleasedAtLimit = 100;
inline constexpr std::size_t kSmallWillBytes = 1024;  // never refused for lack of memory
inline constexpr std::size_t kMaxRetainedNameBytesInFlight = 64U << 10;
inline constexpr std::size_t kMaxOwedNameBytes = 64U << 10;  // then a scan of retained messages takes a new cut
inline constexpr std::size_t kMaxUnsentBytes = 256U << 10;   // then deliveries wait in the log
inline constexpr std::size_t kLittleUnsentBytes = 4U << 10;  // the same, above half of kMaxTotalUnsentBytes
inline constexpr std::size_t kMaxBacklogBytes = 16U << 10;   // of packets that must wait; then the node stops reading

inline constexpr std::size_t kLargePayloadBytes = 32U << 10;    // from this size on, see SharedPayloads
inline constexpr std::size_t kMediumMessageBytes = 128U << 10;  // up to this size, a message may pass those that wait

// --- Of the node. With little max_memory, MemoryAccounts lowers these. ---
// With kMaxBacklogBytes more for each connection. Then the largest holder is disconnected.
inline constexpr std::size_t kMaxTotalInputBytes = 32U << 20;
inline constexpr std::size_t kMaxTotalUnsentBytes = 32U << 20;
inline constexpr std::size_t kMaxTotalQueuedBytes = 16U << 20;  // of publishes that are not durable yet
inline constexpr std::size_t kMaxPartitionQueuedBytes = 2U << 20;
inline constexpr std::size_t kMaxTotalSubscriptionBytes = 64U << 20;
inline constexpr std::size_t kMaxTotalWillBytes = 32U << 20;
inline constexpr std::size_t kMaxCachedRecordBytes = 8U << 20;  // for subscribers that are behind
inline constexpr std::size_t kMaxShares = 1'000;                // different shared subscriptions, in the mesh
inline constexpr std::size_t kMeanSessionBytes = 1024;          // times max_sessions: all stored sessions

// The retained messages that one session examines before the node serves the others.
inline constexpr std::size_t kRetainedScanStep = 2'000;

// Seams that the mesh keeps; and the MQTT topics of messages that were relayed before they were stored.
inline constexpr std::size_t kMaxSeams = 512, kMaxSeamBytes = 8U << 20;
inline constexpr std::size_t kMaxRelayedNameBytes = 4U << 20;
inline constexpr std::size_t kMaxRelayedMarks = 50'000;  // of those messages; later ones are known by their header

// --- Times ---
// The start of 2020. A clock that shows less was never set, whatever its machine says.
inline constexpr std::uint64_t kEarliestRealTimeMs = 1'577'836'800'000;
inline constexpr std::uint64_t kTickMs = 250;
inline constexpr std::uint64_t kConnectTimeoutMs = 10'000;    // until CONNECT
inline constexpr std::uint64_t kAcceptTimeoutMs = 30'000;     // from CONNECT until CONNACK
inline constexpr std::uint64_t kOldWillPatienceMs = 5'000;    // then CONNACK no longer waits for a will's topic
inline constexpr std::uint64_t kSubscribeTimeoutMs = 15'000;  // until SUBACK
// New publishes wait so long for a move to new rules or partitions, and then go on in the old way until it succeeds.
inline constexpr std::uint64_t kMovePauseMs = 2'500;
// A change of leader takes less. Then QoS 0 reaches the node's subscribers without being stored first.
inline constexpr std::uint64_t kOutageMs = 3'000;
// The same with an abandoned transaction. Then a clean session connects without being stored first.
inline constexpr std::uint64_t kSessionOutageMs = 6'000;
// The longest wait for a silent node, before the others finish a session that it holds.
inline constexpr std::uint64_t kLongestSilenceMs = 60'000;
inline constexpr std::uint64_t kLastPacketsMs = 30'000;  // for packets that a closed connection left behind
inline constexpr std::uint64_t kStalledMs = 20'000;      // without progress, while others wait for the client's memory
inline constexpr std::uint64_t kCheckpointMs = 1'000;    // how often a session stores what it has delivered
inline constexpr std::uint64_t kSharedSyncWaitMs = 1'000;  // and how long it then waits for another write
// In a mesh, retained messages are followed at this pace. A new subscriber does not wait for it.
inline constexpr std::uint64_t kRetainedPaceMs = 700;
// The record and the copy of a retained publish mostly arrive within this time of each other.
inline constexpr std::uint64_t kOtherWriteMs = 3'000;
// A client acknowledges in batches if it leaves its window full for so long, and then frees half of it within as long.
inline constexpr std::uint64_t kBatchPauseMs = 500;
// A subscriber falls behind if its least lag in such a span exceeds that in the span before.
inline constexpr std::uint64_t kLagSpanMs = 30'000;
// A session with more subscription bytes waits as many times longer.
inline constexpr std::size_t kCheckpointBytes = 64U << 10;
// A session that has delivered nothing stores its position after so many records.
inline constexpr std::uint64_t kCheckpointRecords = 100'000;

}  // namespace sedge::gateway::mqtt
