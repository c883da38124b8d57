#include "client/start_offsets.h"

#include <algorithm>

namespace sedge {
namespace {

using At = ListOffsetsRequest::At;

Result<Offset> offset_in(const Reply& reply) {
    if (!reply.status.ok()) return reply.status;
    const auto* answer = std::get_if<ListOffsetsResponse>(&reply.body);
    if (answer == nullptr) return Status{ErrorCode::bad_request, "the node's answer makes no sense"};
    return answer->offset;
}

// What has to be asked to know the start.
std::vector<At> questions_for(StartAt::Kind kind) {
    switch (kind) {
        case StartAt::Kind::offset: return {};
        case StartAt::Kind::beginning: return {At::start};
        case StartAt::Kind::end: return {At::end};
        case StartAt::Kind::time: return {At::time};
        case StartAt::Kind::before_end: return {At::start, At::end};
    }
    return {};
}

}  // namespace

std::vector<Result<Offset>> start_offsets(Connection& connection, const std::vector<Assignment>& assignments, std::uint32_t timeout_ms,
                                          std::string* node, bool any_replica) {
    std::vector<RequestBody> questions;
    for (const auto& each : assignments)
        for (const At at : questions_for(each.start.kind)) questions.emplace_back(ListOffsetsRequest{each.topic, each.partition, at, each.start.value, any_replica});
    const auto replies = connection.call_all_until(questions, timeout_ms);
    const auto refusal = std::find_if(replies.begin(), replies.end(), [](const Reply& reply) { return !reply.status.ok(); });
    if (node != nullptr && !replies.empty()) *node = refusal == replies.end() ? replies.back().node : refusal->node;
    std::vector<Result<Offset>> starts;
    auto reply = replies.begin();
    for (const auto& each : assignments) {
        if (each.start.kind == StartAt::Kind::offset) {
            starts.emplace_back(Offset{each.start.value});
            continue;
        }
        const auto first = offset_in(*reply++);
        if (each.start.kind != StartAt::Kind::before_end) {
            starts.push_back(first);
            continue;
        }
        const auto last = offset_in(*reply++);
        if (!first.ok() || !last.ok()) {
            starts.push_back(first.ok() ? last : first);
            continue;
        }
        const auto end = std::max(*first, *last);
        starts.emplace_back(Offset{end.value - std::min(end - *first, each.start.value)});
    }
    return starts;
}

}  // namespace sedge
