#include "node/core/consensus/voter_choice.h"

#include <algorithm>

#include "node/core/consensus/voter_set.h"

namespace sedge::node {

std::vector<AcceptorId> choose_voters(const std::vector<AcceptorId>& voters, const std::vector<AcceptorId>& living, std::size_t target,
                                      const std::function<VoterFate(AcceptorId)>& fate_of) {
    std::vector<AcceptorId> fresh;
    for (const AcceptorId each : living)
        if (std::find(voters.begin(), voters.end(), each) == voters.end()) fresh.push_back(each);
    std::vector<AcceptorId> wanted = voters;
    const auto worst_last = [&] {
        std::stable_sort(wanted.begin(), wanted.end(), [&](AcceptorId a, AcceptorId b) { return fate_of(a) < fate_of(b); });
    };
    worst_last();
    if (wanted.size() > target) wanted.resize(target);
    auto next = fresh.begin();
    for (auto voter = wanted.rbegin(); voter != wanted.rend() && next != fresh.end() && fate_of(*voter) >= VoterFate::dead; ++voter) *voter = *next++;
    while (wanted.size() < voters_for(living.size(), target) && next != fresh.end()) wanted.push_back(*next++);

    worst_last();
    while (wanted.size() > 1 && fate_of(wanted.back()) == VoterFate::lost) wanted.pop_back();
    if (wanted.size() % 2 == 0) wanted.pop_back();
    std::sort(wanted.begin(), wanted.end());
    return wanted;
}

}  // namespace sedge::node
