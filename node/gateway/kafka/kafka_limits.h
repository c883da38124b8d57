// Every limit of the Kafka port. docs/design/kafka.md lists them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace sedge::gateway::kafka_limits {

inline constexpr std::size_t kMaxConnections = 1'024;

inline constexpr std::size_t kMaxRequestBytes = 8U << 20;
inline constexpr std::size_t kMaxRequestBytesBeforeLogin = 16U << 10;
inline constexpr std::size_t kMaxElements = 30'000;             // in all arrays of one request
inline constexpr std::size_t kMaxResponseElements = 1'000'000;  // of a response to a link; metadata lists each replica
inline constexpr std::size_t kMaxStringBytes = 32'767;
// Produce requests of one connection that wait for the disk. A further one starts only below both limits.
inline constexpr std::size_t kMaxPipelinedRequests = 256;
inline constexpr std::size_t kMaxPipelinedBytes = 4U << 20;

// Requests and unsent responses of all connections, or less by max_memory. Beyond it, transfers above kSmallBytes wait.
inline constexpr std::size_t kMaxBufferedBytes = 48U << 20;
inline constexpr std::size_t kSmallBytes = 16U << 10;
// While the memory is used up, a connection that holds more than kSmallBytes is closed after such a pause.
inline constexpr std::uint64_t kStalledAfterMs = 2'000;
// A transfer has paused until it completes or moves this much.
inline constexpr std::size_t kProgressBytes = 4U << 10;

inline constexpr std::uint64_t kLoginTimeoutMs = 30'000;  // from the connect; includes the TLS handshake
inline constexpr std::uint64_t kIdleTimeoutMs = 600'000;  // as Kafka's connections.max.idle.ms
inline constexpr std::uint64_t kTransferTimeoutMs = 60'000;
// For this long, a call repeats the native requests that fail because a leader changes or the node is busy.
inline constexpr std::uint64_t kRetryMs = 3'000;
// For this long, the outcome of a producer's batch decides about the batches behind it; see ProduceOrder.
inline constexpr std::uint64_t kBatchOutcomeMs = 5'000;
inline constexpr std::size_t kMaxProducerStreams = 10'000;  // that one connection remembers beside those in flight
inline constexpr std::size_t kMaxRecordErrors = 1'000;      // in one Produce response
inline constexpr std::size_t kMaxGapReads = 64;             // further reads of one fetch that has found no record yet
inline constexpr std::uint64_t kFetchAheadMs = 100;         // so old may the response to a predicted fetch be
inline constexpr std::size_t kMaxAdminEntries = 10'000;     // topics or other resources in one administrative request
inline constexpr std::size_t kMaxCreatedByMetadata = 100;
inline constexpr std::size_t kMaxDescribedBytes = 8U << 20;  // of the members in one DescribeGroups response

// Under the consumer protocol the broker chooses these times. The session is Kafka's default.
inline constexpr std::uint32_t kConsumerSessionMs = 45'000;
inline constexpr std::uint32_t kHeartbeatIntervalMs = 3'000;
inline constexpr std::uint32_t kRebalancingIntervalMs = 500;  // while a partition of the group changes hands

}  // namespace sedge::gateway::kafka_limits
