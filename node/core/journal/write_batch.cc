#include "node/core/journal/write_batch.h"

#include <algorithm>
#include <cassert>
#include <iterator>

namespace sedge::node {

void WriteBatch::clear() {
    token = {};
    submitted_ms = 0;
    charged_bytes = 0;
    clients.clear();
    acks.clear();
    responses.clear();
    acceptor_replies.clear();
    ends.clear();
    releases.clear();
    milestones.clear();
}

void WriteBatch::take_responses(WriteBatch& later) {
    assert(later.ends.empty() && later.releases.empty() && later.milestones.empty());
    const auto first_client = static_cast<std::uint32_t>(clients.size());
    for (ProduceAck& each : later.acks) each.client += first_client;
    std::ranges::move(later.clients, std::back_inserter(clients));
    std::ranges::move(later.acks, std::back_inserter(acks));
    std::ranges::move(later.responses, std::back_inserter(responses));
    std::ranges::move(later.acceptor_replies, std::back_inserter(acceptor_replies));
    charged_bytes += later.charged_bytes;
}

}  // namespace sedge::node
