// Whether a device's message that came to this node now would be stored. It decides which node holds a common address.
#pragma once

#include <string_view>

#include "node/core/plain_sockets/zmq_board.h"
#include "node/core/replication/partition_directory.h"
#include "node/core/topics/mqtt_rules.h"

namespace sedge::node {

class Readiness {
  public:
    Readiness(const CoreContext& context, const Cluster& cluster, const WriteQueue& writes,
              const PartitionDirectory& directory, const MqttRules& rules, const ZmqBoard& sockets)
        : options_(context.options),
          lifecycle_(context.lifecycle),
          catalogue_(context.catalogue),
          cluster_(cluster),
          writes_(writes),
          directory_(directory),
          rules_(rules),
          sockets_(sockets) {}

    // Empty if it would. The text is a constant, and names nothing, since everybody may ask.
    std::string_view obstacle(Now now) const;

  private:
    std::string_view obstacle_at(const Topic& topic, const Partition& partition) const;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    const WriteQueue& writes_;
    const PartitionDirectory& directory_;
    const MqttRules& rules_;
    const ZmqBoard& sockets_;
};

}  // namespace sedge::node
