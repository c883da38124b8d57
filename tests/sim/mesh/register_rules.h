// What one change may make of a register in a mesh of brokers: topics, partitions and voters (docs/design/replication.md).
#pragma once

#include "node/core/consensus/registers.h"

namespace sedge::sim {

// `before` may be empty: never set. Keys of other kinds may hold anything.
bool may_follow(const node::RegisterKey& key, const node::RegisterValue& before, const node::RegisterValue& after);

}  // namespace sedge::sim
