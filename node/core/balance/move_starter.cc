#include "node/core/balance/move_starter.h"

#include <algorithm>
#include <span>
#include <utility>

#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {

struct MoveStarter::Job {
    std::vector<PlannedMove> moves;
    std::shared_ptr<const bool> is_over;
    std::function<void(Now, Outcome)> then;
    std::size_t next = 0;       // the first move that has not been proposed
    std::size_t under_way = 0;  // topics
    Outcome outcome{};
};

void MoveStarter::start(Now now, std::vector<PlannedMove> moves, std::shared_ptr<const bool> is_over,
                        std::function<void(Now, Outcome)> then) {
    const auto job = std::make_shared<Job>(Job{std::move(moves), std::move(is_over), std::move(then)});
    std::erase_if(jobs_, [](const auto& each) { return each.expired(); });
    jobs_.push_back(job);
    advance(now, job);
}

bool MoveStarter::is_idle() const {
    return std::ranges::all_of(jobs_, [](const auto& each) { return each.expired(); });
}

void MoveStarter::advance(Now now, const std::shared_ptr<Job>& job) {
    if (*job->is_over) return;
    while (job->next < job->moves.size() && job->under_way < kMaxTopicsAtOnce) {
        const std::size_t first = job->next;
        while (job->next < job->moves.size() && job->moves[job->next].topic == job->moves[first].topic) ++job->next;
        ++job->under_way;
        change_topic(now, job, first, job->next);
    }
    if (job->under_way > 0) return;
    std::ranges::stable_sort(job->outcome.started, {}, &PlannedMove::topic);
    job->then(now, std::move(job->outcome));
}

void MoveStarter::change_topic(Now now, const std::shared_ptr<Job>& job, std::size_t first, std::size_t end) {
    const std::span<const PlannedMove> moves = std::span(job->moves).subspan(first, end - first);
    const auto change = [this, job, moves](const RegisterValue& current) -> std::optional<RegisterValue> {
        auto value = decode_topic_register(current);
        if (!value || value->deleted) return std::nullopt;
        const std::uint64_t version = value->topic.placement.version;
        for (const PlannedMove& move : moves) {
            if (!adds_retiring_node(move, value->topic)) apply_move(move, value->topic);
        }
        if (value->topic.placement.version == version) return std::nullopt;
        Status status = check_placement_size(value->topic);
        if (status.ok()) return encode_topic_register(*value);
        if (job->outcome.failure.ok()) job->outcome.failure = std::move(status);
        return std::nullopt;
    };
    const auto then = [this, job, moves](Now later, const RegisterValue& chosen) {
        const auto value = decode_topic_register(chosen);
        for (const PlannedMove& move : moves) {
            if (value && !value->deleted && is_applied(move, value->topic)) job->outcome.started.push_back(move);
        }
        --job->under_way;
        advance(later, job);
    };
    cluster_.change_register(now, topic_key(moves.front().topic), change, then, job->is_over);
}

// A node may have begun to retire since the plan was made.
bool MoveStarter::adds_retiring_node(const PlannedMove& move, const TopicDescription& topic) const {
    return std::ranges::any_of(move.to, [&](const std::string& node) {
        return cluster_.membership().retirements().find(node) != nullptr &&
               !keeps(topic, move.partition.partition, node);
    });
}

}  // namespace sedge::node
