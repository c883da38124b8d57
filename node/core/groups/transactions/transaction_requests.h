// Turns the partitions and offsets that a request names into the coordinator's own forms, and checks them.
#pragma once

#include <cstddef>
#include <vector>

#include "node/core/groups/group_coordinator.h"
#include "node/core/groups/transactions/transaction_records.h"
#include "schema/transactions.h"

namespace sedge::node {

inline constexpr std::size_t kMaxTransactionGroups = 64;

// Adds `named` to `partitions`. A partition may be named twice. After an error, `partitions` holds some of them.
Status add_named_partitions(const std::vector<NamedPartition>& named, PartitionNames& partitions);
// unknown_topic or unknown_partition if this node does not know one of them.
Status check_partitions_exist(const Catalogue& topics, const std::vector<NamedPartition>& named);

// Checks that each group would accept its offsets now, and adds them to `offsets`.
Status add_named_offsets(const GroupCoordinator& groups, const std::vector<TransactionOffsets>& named,
                         PendingOffsets& offsets);
// True for an error of add_named_offsets() that says that another member may have read the same records.
bool is_lost_ownership(ErrorCode code);
// The records that commit the offsets.
std::vector<EmbeddedGroupRecord> records_of_offsets(const GroupCoordinator& groups, const PendingOffsets& offsets);

}  // namespace sedge::node
