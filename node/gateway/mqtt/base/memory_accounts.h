// What the MQTT engine holds for its connections, and how much of each it may hold (docs/design/memory.md). Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/base/shared_payloads.h"
#include "node/gateway/session/waiting_line.h"
#include "schema/support/fair_shares.h"

namespace sedge::gateway::mqtt {

struct MemoryAccounts {
    // Beyond this, large packets arrive in turns. Those take twice as much, and medium ones that pass a little more.
    std::size_t max_input_bytes() const { return std::min(kMaxTotalInputBytes / 4, limit_bytes / 8); }
    bool is_input_short() const { return input_bytes > max_input_bytes(); }
    bool has_free_turn() const { return turn_bytes < 2 * max_input_bytes(); }
    bool lets_pass(std::size_t message_bytes) const {
        return message_bytes <= kMediumMessageBytes && passing_bytes < max_input_bytes() / 2;
    }
    // Beyond this, large messages leave in turns.
    std::size_t max_output_bytes() const { return std::min(kMaxTotalUnsentBytes, limit_bytes / 3); }
    std::size_t output_bytes() const { return unsent_bytes + payloads.size_bytes(); }
    bool is_output_short() const { return output_bytes() >= max_output_bytes(); }
    bool needs_download_turn(std::size_t payload_bytes) const {
        if (payload_bytes > kMediumMessageBytes) return true;
        return payload_bytes >= kLargePayloadBytes && payloads.medium_bytes() >= max_output_bytes() / 4;
    }
    std::size_t max_queued_bytes() const { return std::min(kMaxTotalQueuedBytes, limit_bytes / 4); }
    std::size_t max_cached_bytes() const { return std::min(kMaxCachedRecordBytes, limit_bytes / 8); }
    std::size_t buffered_bytes() const { return input_bytes + output_bytes() + queued_bytes; }

    std::size_t limit_bytes = SIZE_MAX;  // that the node's other ports leave, as of the last poll
    std::size_t input_bytes = 0;
    std::size_t turn_bytes = 0, passing_bytes = 0;  // the whole sizes of the packets that have a turn, or have passed
    std::size_t unsent_bytes = 0;                   // without `payloads`
    SharedPayloads payloads{};
    WaitingLine uploads{};    // of connections
    WaitingLine downloads{};  // of tasks
    std::size_t queued_bytes = 0, cached_bytes = 0;
    std::size_t subscriptions = 0, subscription_bytes = 0;
    std::size_t will_bytes = 0;
    Holdings subscription_bytes_by_user{}, will_bytes_by_user{};
};

}  // namespace sedge::gateway::mqtt
