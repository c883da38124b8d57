// Raises the mesh's feature level once every member understands a higher one; see feature_level.h.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/cluster/cluster.h"

namespace sedge::node {

class FeatureUpgrade {
  public:
    FeatureUpgrade(const CoreContext& context, Cluster& cluster)
        : options_(context.options), lifecycle_(context.lifecycle), cluster_(cluster), remarks_(context.remarks) {}

    // Proposes the lowest level of the members if it exceeds the agreed one.
    void review(Now now);

  private:
    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Cluster& cluster_;
    std::vector<Remark>& remarks_;
    std::uint32_t proposed_ = 0;
};

}  // namespace sedge::node
