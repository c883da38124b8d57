// The registers with the highest epoch in which each node has led partitions that have no register of their own. They
// go by name, because a new disk under an old name inherits those partitions.
#pragma once

#include <string_view>

#include "node/core/consensus/registers.h"
#include "schema/ids.h"

namespace sedge::node {

RegisterKey node_epoch_key(std::string_view node);
// 0 for a value that is none.
Epoch decode_node_epoch(ByteView value);
RegisterValue encode_node_epoch(Epoch epoch);
// Of all nodes, also removed ones, as far as this node has learned or voted for them.
Epoch highest_node_epoch(const Registers& registers);

}  // namespace sedge::node
