// The bugs that the simulator of links to other systems plants, to show that its checks find them.
#pragma once

#include <cstdint>

namespace sedge::sim {

enum class FarBug : std::uint8_t {
    none,
    skip_batch,         // the runner overlooks a batch of its own mesh
    cursor_apart,       // the cursor is committed beside the transaction, not in it
    unstable_cursor,    // the cursor is read while its transaction is being completed
    no_fencing,         // an earlier session can still write
    pull_aborted,       // the runner does not see which of Kafka's records are aborted
    ignore_hang_up,     // a message at which the broker hangs up counts as acknowledged
    acknowledge_early,  // a pulled message is acknowledged before it is stored
};

}  // namespace sedge::sim
