// Follows the keys of a listing: connects a consumer with WatchedKeys. Internal to libsedge.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/consume/watched_keys.h"
#include "client/key_values.h"
#include "client/net/connection.h"
#include "schema/keys/last_value_table.h"

namespace sedge {

class KeyChanges::Impl {
  public:
    Impl(const ConnectOptions& connect, ConsumerOptions options, const TopicInfo& topic);

    // The listing fills them before start().
    WatchedKeys& keys() { return keys_; }
    Status start(const std::vector<Assignment>& positions, std::uint32_t timeout_ms);
    KeyUpdates poll(std::uint32_t timeout_ms);
    const Consumer& consumer() const { return consumer_; }

  private:
    void poll_once(std::uint32_t timeout_ms, KeyUpdates& updates);
    // False if the application need not know of it.
    bool on_problem(const ConsumerProblem& problem);
    bool is_later(const KeyRecord& record, const KeySighting& other);
    // Only an answer that is newer than a record can tell the number of partitions that it was written under.
    PartitionHistory ask_for_counts();

    Connection connection_;
    Consumer consumer_;
    const std::string topic_;
    std::uint64_t own_mesh_ = 0;
    std::optional<PartitionHistory> counts_;  // if they are newer than the records in hand
    WatchedKeys keys_;
    bool is_topic_deleted_ = false;
};

}  // namespace sedge
