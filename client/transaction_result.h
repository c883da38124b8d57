// How a producer's transaction has ended. Part of the public face of libsedge.
#pragma once

#include <cstdint>

#include "schema/status.h"

namespace sedge {

enum class TransactionOutcome : std::uint8_t {
    committed,  // Its records and offsets are durable. Begin the next transaction.
    aborted,    // No committed reader will ever see any of it. Begin the next transaction.
    unknown,    // The commit is still under way, and may succeed. Call commit_transaction() again.
    fenced,     // Another producer has taken the id, or the coordinator has forgotten or denies it. Stop.
};

struct [[nodiscard]] TransactionResult {
    TransactionOutcome outcome = TransactionOutcome::unknown;
    Status cause{};                // why it is not committed; ok after the application's own abort
    bool maybe_committed = false;  // with `unknown`; with `fenced` if the response to a commit was lost

    bool is_committed() const { return outcome == TransactionOutcome::committed; }
};

}  // namespace sedge
