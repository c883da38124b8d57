// Whether a leader can vouch for the end of its log.
#pragma once

#include "node/core/base/errors.h"
#include "node/core/log/partition.h"

namespace sedge::node {

// A new leader's high watermark may be below the previous leader's until its followers have reported.
inline Status check_end_is_known(const BrokerOptions& options, const Partition& partition, bool accepts_older_end) {
    if (partition.is_learning_high_watermark())
        return {ErrorCode::not_leader,
                node_name(options) + " has just taken over and does not know yet what is committed; try again"};
    if (accepts_older_end || !partition.may_have_low_high_watermark()) return {};
    return {ErrorCode::not_enough_replicas, node_name(options) +
                                                " has taken over, and cannot tell what is committed "
                                                "until min_insync replicas are in sync; see `sedge cluster health`"};
}

}  // namespace sedge::node
