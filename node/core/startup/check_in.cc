#include "node/core/startup/check_in.h"

#include <algorithm>

namespace sedge::node {

std::optional<std::string> CheckIn::elsewhere() const {
    for (const auto& [from, answer] : answers_)
        if (!answer.elsewhere.empty()) return answer.elsewhere;
    return std::nullopt;
}

bool CheckIn::is_contested(std::uint64_t now_ms) const {
    constexpr std::uint64_t kReportLifeMs = 10 * life_limits::kMostAskAgainMs;
    return std::ranges::any_of(answers_, [now_ms](const auto& each) {
        return !each.second.elsewhere.empty() && now_ms < each.second.received_ms + kReportLifeMs;
    });
}

bool CheckIn::has_all_of(NodeId node) const {
    const auto answer = answers_.find(node);
    return answer != answers_.end() && answer->second.memory != AcceptorId{} && answer->second.elsewhere.empty();
}

std::uint64_t CheckIn::most_heard() const {
    std::uint64_t most = 0;
    for (const auto& [from, answer] : answers_) most = std::max(most, answer.synced);
    return most;
}

bool CheckIn::is_complete(std::uint64_t now_ms, const VoterSet& voters, const std::vector<NodeId>& living) const {
    std::set<AcceptorId> heard{disk_.memory};
    for (const auto& [from, answer] : answers_) heard.insert(answer.memory);
    if (!VoterSet{voters.number, voters.voters, {}}.is_quorum(heard)) return false;
    if (now_ms >= began_ms_ + life_limits::kEveryoneMs) return true;
    return std::all_of(living.begin(), living.end(), [this](NodeId each) { return answers_.contains(each); });
}

}  // namespace sedge::node
