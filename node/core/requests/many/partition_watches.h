// The partitions on which waiting fetch_many requests wait, and the offset that each wants there.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "node/core/log/partition.h"
#include "schema/isolation.h"

namespace sedge::node {

// What a fetch at an offset would find.
enum class Prospect : std::uint8_t { nothing, records, error };

Prospect prospect_of(const Partition& partition, Offset offset, Isolation isolation);

class PartitionWatches {
  public:
    void add(std::uint64_t request, const PartitionId& partition, Offset offset, Isolation isolation);
    void remove(std::uint64_t request);

    // The requests that would now find records or an error in the partition.
    std::vector<std::uint64_t> satisfied_by(const Partition& partition) const;
    // A request appears once for each of its partitions.
    std::vector<std::uint64_t> of_topic(TopicId topic) const;

  private:
    struct Watch {
        std::uint64_t request = 0;
        Offset offset;
        Isolation isolation = Isolation::committed;
    };
    using Watches = std::multimap<PartitionId, Watch>;

    Watches watches_;
    std::map<std::uint64_t, std::vector<Watches::iterator>> by_request_;
};

}  // namespace sedge::node
