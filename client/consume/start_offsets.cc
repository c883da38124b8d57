#include "client/consume/start_offsets.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "client/consume/tail_search.h"

namespace sedge {
namespace {

using At = ListOffsetsRequest::At;

// Counting the last records of partitions: fetches at once, bytes of each, and bytes in all.
constexpr std::size_t kTailFetchesAtOnce = 32;
constexpr std::uint32_t kTailFetchBytes = 256u << 10;
constexpr std::uint64_t kMostTailBytes = 256u << 20;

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

ListOffsetsRequest question_about(const Assignment& assignment, At at, bool any_replica, Isolation isolation) {
    ListOffsetsRequest question{assignment.topic, assignment.partition, at, assignment.start.value, any_replica};
    // The offset of a time must not depend on which transactions are open at the moment.
    if (at != At::start) question.isolation = at == At::time ? Isolation::uncommitted : isolation;
    return question;
}

struct Tail {
    std::size_t index;  // of the assignment
    TailSearch search;
};

// `request` is the pattern of all fetches.
void count_tails(Connection& connection, const std::vector<Assignment>& assignments, std::vector<Tail>& tails, FetchRequest request,
                 std::uint32_t timeout_ms) {
    const std::uint64_t until_ms = Connection::now_ms() + timeout_ms;
    std::deque<Tail*> open;
    for (Tail& tail : tails)
        if (!tail.search.is_done()) open.push_back(&tail);
    for (std::uint64_t bytes = 0, now_ms = Connection::now_ms(); !open.empty() && bytes < kMostTailBytes && now_ms < until_ms; now_ms = Connection::now_ms()) {
        std::vector<RequestBody> fetches;
        for (std::size_t i = 0; i < std::min(open.size(), kTailFetchesAtOnce); ++i) {
            request.topic = assignments[open[i]->index].topic;
            request.partition = assignments[open[i]->index].partition;
            request.offset = open[i]->search.asks();
            fetches.emplace_back(request);
        }
        for (Reply& reply : connection.call_all_until(fetches, static_cast<std::uint32_t>(until_ms - now_ms))) {
            Tail* tail = open.front();
            open.pop_front();
            for (const SharedBytes& frame : reply.frames) bytes += frame.size();
            tail->search.on_answer(read_fetch_answer(reply, nullptr, {}, Isolation::uncommitted));
            if (!tail->search.is_done()) open.push_back(tail);
        }
    }
}

}  // namespace

std::vector<Result<Offset>> start_offsets(Connection& connection, const std::vector<Assignment>& assignments, std::uint32_t timeout_ms,
                                          std::string* node, bool any_replica, Isolation isolation) {
    std::vector<RequestBody> questions;
    for (const auto& each : assignments)
        for (const At at : questions_for(each.start.kind)) questions.emplace_back(question_about(each, at, any_replica, isolation));
    auto replies = connection.call_all_until(questions, timeout_ms);
    const auto refusal = std::find_if(replies.begin(), replies.end(), [](const Reply& reply) { return !reply.status.ok(); });
    if (node != nullptr && !replies.empty()) *node = refusal == replies.end() ? replies.back().node : refusal->node;
    std::vector<Result<Offset>> starts;
    std::vector<Tail> tails;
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
        tails.push_back({starts.size(), TailSearch(*first, *last, each.start.value)});
        starts.push_back(last);
    }
    const FetchRequest fetch{{}, {}, {}, kTailFetchBytes, 0, false, any_replica, isolation, true};
    count_tails(connection, assignments, tails, fetch, timeout_ms / 2);
    for (const Tail& tail : tails) starts[tail.index] = tail.search.result();
    return starts;
}

}  // namespace sedge
