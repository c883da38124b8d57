// Raises the mesh's feature level once every member understands a higher one; see feature_level.h.
#pragma once

#include <vector>

#include "node/core/cluster/cluster.h"

namespace sedge::node {

class FeatureUpgrade {
  public:
    FeatureUpgrade(const BrokerOptions& options, const Lifecycle& lifecycle, Cluster& cluster,
                   std::vector<Remark>& remarks)
        : options_(options), lifecycle_(lifecycle), cluster_(cluster), remarks_(remarks) {}

    // Proposes the lowest level of the members if it exceeds the agreed one.
    void review(Now now);

  private:
    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Cluster& cluster_;
    std::vector<Remark>& remarks_;
};

}  // namespace sedge::node
