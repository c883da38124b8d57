// What the coordinator stores about one transactional id.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "schema/ids.h"

namespace sedge::node {

struct ProducerEpoch {
    ProducerId id{};
    std::uint32_t epoch = 0;
    auto operator<=>(const ProducerEpoch&) const = default;  // NOLINT(modernize-use-nullptr)
};

// Partitions by their topic's name. The coordinator keeps names, not ids, because its node may not have heard yet of
// the topic that a producer wrote to.
class PartitionNames {
  public:
    using ByTopic = std::map<std::string, std::set<PartitionIndex>, std::less<>>;

    void add(std::string_view topic, PartitionIndex index);
    void add(const PartitionNames& others);
    void remove(std::string_view topic, PartitionIndex index);
    bool contains(std::string_view topic, PartitionIndex index) const;

    std::size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    const ByTopic& by_topic() const { return by_topic_; }
    bool operator==(const PartitionNames&) const = default;

  private:
    ByTopic by_topic_;
    std::size_t size_ = 0;
};

// The end of one transaction, as its partitions store it.
struct TransactionMarker {
    ProducerEpoch producer;
    bool commit = false;
    bool keeps_epoch = false;  // false: the marker closes the epoch
    std::uint32_t number = 0;  // with keeps_epoch: counts the epoch's markers from 1; 0 aborts stray batches
    bool operator==(const TransactionMarker&) const = default;
};

// A decided transaction, and the partitions that may still lack its marker.
struct Completion {
    TransactionMarker marker;
    PartitionNames partitions;
    // Not stored.
    std::uint64_t job = 0;  // 0 until it is handed to the MarkerSender
    std::uint64_t since_ms = 0;
};

struct PendingOffset {
    ReadPosition position;
    std::string metadata;
};
// By group, topic and partition.
using PendingOffsets = std::map<std::tuple<std::string, std::string, PartitionIndex>, PendingOffset>;

// The last end_transaction, so that a retry gets the same response.
struct LastEnd {
    ProducerEpoch ended;
    bool commit = false;
    ProducerEpoch next;
};

struct TransactionState {
    ProducerEpoch producer;                    // of the transaction that is open, or comes next
    ProducerId previous_id{};                  // the id before the epochs ran out; its holder is fenced
    std::uint64_t nonce = 0;                   // of the last init_transactions
    std::optional<ProducerEpoch> bumped_from;  // the producer that asked for this epoch itself
    std::uint32_t timeout_ms = 0;
    bool keeps_epoch = false;
    std::uint64_t used_wall_ms = 0;  // 0: the clock was not trusted
    std::string abort_reason;  // not empty: the coordinator has aborted the transaction, and the producer must end it
    std::optional<LastEnd> last_end;
    std::vector<Completion> completions;  // oldest first

    // Only with keeps_epoch.
    std::uint32_t last_number = 0;
    bool is_open = false;
    PartitionNames partitions;
    PendingOffsets offsets;
};

// About as much as the state takes in memory.
std::size_t memory_bytes(const TransactionState& state);
// A marker that leaves the epoch open would also end the next transaction, so that one has to wait for this completion.
const Completion* unfinished_in_epoch(const TransactionState& state);
TransactionMarker next_marker(TransactionState& state, bool is_commit);
void close_transaction(TransactionState& state);

}  // namespace sedge::node
