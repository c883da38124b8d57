// Follows the keys of a listing, and leaves out the records that later ones have replaced. Internal to libsedge.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "client/key_values.h"
#include "client/net/connection.h"
#include "schema/keys/last_value_table.h"

namespace sedge {

class KeyChanges::Impl {
  public:
    Impl(const ConnectOptions& connect, ConsumerOptions options, const TopicInfo& topic, const LastValueTable& present);

    Status start(const std::vector<Assignment>& positions, std::uint32_t timeout_ms);
    KeyUpdates poll(std::uint32_t timeout_ms);
    const Consumer& consumer() const { return consumer_; }

  private:
    using Sightings = std::unordered_map<std::string, KeySighting>;

    // Only an answer that is newer than a record can tell the number of partitions that it was written under.
    PartitionHistory ask_for_counts();
    const KeySighting* find(const std::string& key) const;
    void remember(const std::string& key, const KeySighting& sighting);

    Connection connection_;
    Consumer consumer_;
    const std::string topic_;
    TopicId topic_id_;
    std::uint64_t own_mesh_ = 0;
    Sightings recent_, older_;
};

}  // namespace sedge
