#include "tests/sim/mesh/commit_ledger.h"

#include <algorithm>

#include "tests/sim/violation.h"

namespace sedge::sim {

std::string place_name(const CommitLedger::Place& place) { return place.first + "/" + std::to_string(place.second); }

void CommitLedger::on_granted(const Place& place, const Grant& grant) {
    Grant& last = grants_[place];
    if (grant.asked_us >= last.asked_us) last = grant;
}

const CommitLedger::Grant* CommitLedger::successor(const Place& place, const std::string& member,
                                                   std::uint64_t since_us) const {
    return is_granted_since(place, since_us) && grants_.at(place).member != member ? &grants_.at(place) : nullptr;
}

bool CommitLedger::is_granted_since(const Place& place, std::uint64_t since_us) const {
    const auto last = grants_.find(place);
    return last != grants_.end() && last->second.asked_us > since_us;
}

void CommitLedger::on_acknowledged(const Offsets& offsets) {
    for (const auto& [place, offset] : offsets) acknowledged_[place] = std::max(acknowledged_[place], offset);
}

void CommitLedger::on_generation(std::uint32_t generation, std::uint32_t newest_when_asked) {
    if (generation < newest_when_asked)
        violated("generation " + std::to_string(generation) + " follows " + std::to_string(newest_when_asked));
    newest_generation_ = std::max(newest_generation_, generation);
}

void CommitLedger::on_assigned(std::uint32_t generation, const Place& place, const std::string& holder) {
    const std::string& first = holders_.try_emplace({generation, place}, holder).first->second;
    if (first != holder)
        violated("generation " + std::to_string(generation) + " gives " + place_name(place) + " to " + first +
                 " and to " + holder);
}

}  // namespace sedge::sim
