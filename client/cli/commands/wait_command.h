// `sedge cluster wait`: the gate between the restarts of a rolling procedure.
#pragma once

#include <array>
#include <string_view>

#include "client/cli/context.h"

namespace sedge::cli {

// The problems during which stopping another node could cost records or the majority. Others, such as a stalled link or
// an expired certificate, may last through the procedure or be its reason.
inline constexpr auto kKindsToWaitFor = std::to_array<std::string_view>({"node_dead",
                                                                         "node_not_answering",
                                                                         "nodes_missing",
                                                                         "cannot_join",
                                                                         "key_mismatch",
                                                                         "name_taken",
                                                                         "duplicate_name",
                                                                         "node_too_old",
                                                                         "no_majority",
                                                                         "waiting_for_voters",
                                                                         "one_voter",
                                                                         "vote_lost",
                                                                         "partition_without_leader",
                                                                         "waiting_for_isr",
                                                                         "too_few_in_sync",
                                                                         "replicas_not_in_sync",
                                                                         "replica_damaged",
                                                                         "disk_stalled",
                                                                         "gaining_copies",
                                                                         "hidden_problems"});

// Without --timeout it waits for ever.
int cluster_wait(const Context& context);

}  // namespace sedge::cli
