// Reads the last value of each key of a topic, and where that reading has ended. Internal to libsedge.
#pragma once

#include <cstdint>
#include <vector>

#include "client/consume/watched_keys.h"
#include "client/key_values.h"
#include "client/net/connection.h"
#include "schema/keys/last_value_table.h"

namespace sedge {

// For is_later_sighting(). It makes no request unless the topic has grown.
Result<std::uint64_t> ask_for_mesh_tag(Connection& connection, const PartitionHistory& counts,
                                       std::uint32_t timeout_ms);

class KeyListingReader {
  public:
    // The references outlive the reader.
    KeyListingReader(Connection& connection, TopicInfo topic, const RecordFilter& filter, std::uint32_t timeout_ms);

    // Sees every write that was acknowledged before the call. `watched`, if any, learns of all that is read.
    Status read(WatchedKeys* watched = nullptr);
    KeyListing take_listing();
    const std::vector<Assignment>& positions() const { return positions_; }

  private:
    Status read_partitions();
    Status read_partition(const PartitionInfo& partition);
    // Moves `position` behind the records.
    Status take(PartitionIndex partition, const std::vector<SharedBytes>& frames, ReadPosition& position);

    Connection& connection_;
    TopicInfo topic_;
    const RecordFilter& filter_;
    const std::uint32_t timeout_ms_;
    LastValueTable table_;
    WatchedKeys* watched_ = nullptr;
    KeyListing listing_;
    std::vector<Assignment> positions_;
};

}  // namespace sedge
