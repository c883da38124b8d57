#include "client/consume/surviving_commit.h"

#include <algorithm>

#include "client/consume/fetch_answer.h"

namespace sedge {

std::optional<ReadPosition> surviving_commit(Connection& connection, std::string_view group,
                                             const ConsumerProblem& gap) {
    constexpr std::uint32_t kLookupMs = 2'000;
    const Reply reply = connection.call_until(DescribeGroupRequest{group}, kLookupMs);
    const auto* described = std::get_if<DescribeGroupResponse>(&reply.body);
    if (described == nullptr) return std::nullopt;
    const auto commit = std::ranges::find_if(described->offsets, [&](const CommittedOffset& each) {
        return each.topic == gap.topic && each.partition == gap.partition;
    });
    if (commit == described->offsets.end() || commit->last_epoch == Epoch{}) return std::nullopt;
    if (commit->offset <= gap.to || commit->offset >= gap.from) return std::nullopt;

    FetchRequest probe{gap.topic, gap.partition, Offset{commit->offset.value - 1}, 1};
    probe.isolation = Isolation::uncommitted;
    probe.as_stored = true;
    Reply fetched = connection.call_until(probe, kLookupMs);
    const FetchAnswer answer = read_fetch_answer(fetched, nullptr, gap.partition, Isolation::uncommitted);
    if (answer.batches.empty() || answer.batches.front().header.epoch != commit->last_epoch) return std::nullopt;
    return ReadPosition{commit->offset, commit->last_epoch};
}

}  // namespace sedge
