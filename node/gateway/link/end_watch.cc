#include "node/gateway/link/end_watch.h"

namespace sedge::gateway::link {

void EndWatch::poll(Moment& moment, const PartitionCopies& copies, bool is_connected) {
    if (call_.is_pending()) return;
    PartitionCopies watched;
    for (const auto& copy : copies) {
        const bool is_read = is_connected && copy->stage() == PartitionCopy::Stage::records && copy->may_act(moment);
        if (!is_read && copy->lag_records() == 0 && watched.size() < limits::kMaxPartsPerRequest)
            watched.push_back(copy);
    }
    if (watched.empty() || !moment.has_reached(next_ms_)) return;
    FetchManyRequest request{{}, 1, static_cast<std::uint32_t>(route_.tuning.survey_ms)};
    request.as_stored = true;
    for (const auto& copy : watched) request.partitions.push_back({copy->pair().source, copy->index(), copy->end(), 1});
    next_ms_ = moment.now_ms() + route_.tuning.survey_ms;
    call_.start(request, [this, watched](const Reply& reply) { on_reply(watched, reply); });
}

// After an error the next poll waits for its time.
void EndWatch::on_reply(const PartitionCopies& watched, const Reply& reply) {
    const auto* response = std::get_if<FetchManyResponse>(&reply.body);
    if (response == nullptr || response->partitions.size() != watched.size()) return;
    for (std::size_t i = 0; i < watched.size(); ++i) {
        const FetchedPart& part = response->partitions[i];
        PartitionCopy& copy = *watched[i];
        if (part.error != ErrorCode::ok || part.topic_id != copy.pair().source_id || part.stable_end <= copy.end())
            continue;
        PartitionInfo seen;
        seen.start = part.start;
        seen.stable_end = part.stable_end;
        copy.on_described(reply.now_ms, seen);
        next_ms_ = 0;
    }
}

}  // namespace sedge::gateway::link
