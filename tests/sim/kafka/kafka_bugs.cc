#include "tests/sim/kafka/kafka_bugs.h"

#include <algorithm>
#include <array>

#include "node/core/peer/peer_envelope.h"
#include "node/core/requests/forwarding/forward_messages.h"

namespace sedge::sim {
namespace {

bool loses_its_order(KafkaBug bug, const RequestBody& request) {
    const auto* add = std::get_if<AddToTransactionRequest>(&request);
    switch (bug) {
        case KafkaBug::unordered_commits: return std::holds_alternative<CommitOffsetsRequest>(request);
        case KafkaBug::unordered_ends: return std::holds_alternative<EndTransactionRequest>(request);
        case KafkaBug::unordered_offsets:
            return add != nullptr && !add->groups.empty() && !add->groups[0].offsets.empty();
        case KafkaBug::unordered_batches: return std::holds_alternative<ProduceManyRequest>(request);
        case KafkaBug::unordered_heartbeats: return std::holds_alternative<ConsumerHeartbeatRequest>(request);
        default: return false;
    }
}

}  // namespace

std::span<const KafkaBugName> kafka_bugs() {
    static constexpr std::array<KafkaBugName, 10> kAll{{{KafkaBug::endless_deadline, "endless_deadline"},
                                                        {KafkaBug::unordered_commits, "unordered_commits"},
                                                        {KafkaBug::unordered_ends, "unordered_ends"},
                                                        {KafkaBug::unordered_offsets, "unordered_offsets"},
                                                        {KafkaBug::unordered_batches, "unordered_batches"},
                                                        {KafkaBug::trust_arrival, "trust_arrival"},
                                                        {KafkaBug::unconverted_stamps, "unconverted_stamps"},
                                                        {KafkaBug::kept_epoch, "kept_epoch"},
                                                        {KafkaBug::unordered_heartbeats, "unordered_heartbeats"},
                                                        {KafkaBug::epoch_as_report, "epoch_as_report"}}};
    return kAll;
}

void plant_in_stamp(KafkaBug bug, std::uint64_t now_ms, gateway::EncodedRequest& request) {
    if (bug == KafkaBug::none) return;
    if (bug == KafkaBug::trust_arrival) request.stamp.sent_after_ms = now_ms;
    if (bug == KafkaBug::kept_epoch) request.stamp.raises_epoch = false;
    Request decoded = std::get<Request>(decode_request(request.header));
    if (loses_its_order(bug, decoded.body)) request.stamp.connection = 0;
    auto* heartbeat = std::get_if<ConsumerHeartbeatRequest>(&decoded.body);
    if (bug != KafkaBug::epoch_as_report || heartbeat == nullptr) return;
    heartbeat->owned.emplace();
    Buffer changed;
    encode_request(decoded.correlation_id, decoded.body, changed);
    request.header = std::move(changed);
}

void plant_in_forward(KafkaBug bug, std::int64_t ahead_ms, Buffer& frame) {
    auto envelope = node::decode_peer_envelope(frame);
    if (!envelope || envelope->kind != node::PeerKind::forward_request) return;
    auto header = node::decode_forward_header(envelope->payload);
    if (!header || !header->deadline) return;
    if (bug == KafkaBug::endless_deadline) header->deadline->ms = UINT64_MAX;
    // Only in the direction in which stale requests pass; in the other one, all requests would fail.
    if (bug == KafkaBug::unconverted_stamps)
        header->stamp.sent_after_ms += static_cast<std::uint64_t>(std::max<std::int64_t>(ahead_ms, 0));
    const Buffer payload = node::encode_forward_header(*header);
    envelope->payload = payload;
    Buffer changed;
    node::encode_peer_envelope(*envelope, changed);
    frame = std::move(changed);
}

}  // namespace sedge::sim
