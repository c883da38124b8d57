#include "node/core/consensus/voter_choice.h"

#include <catch2/catch.hpp>

#include <algorithm>
#include <map>

using namespace sedge;
using namespace sedge::node;

namespace {

std::vector<AcceptorId> ids(std::initializer_list<std::uint64_t> values) {
    std::vector<AcceptorId> out;
    for (const std::uint64_t value : values) out.push_back(AcceptorId{value});
    return out;
}

// Whoever is not in `fates` lives if it is among the living, and is away otherwise.
std::vector<AcceptorId> choose(std::initializer_list<std::uint64_t> voters, std::initializer_list<std::uint64_t> living, std::size_t target = 5,
                               const std::map<std::uint64_t, VoterFate>& fates = {}) {
    const auto here = ids(living);
    return choose_voters(ids(voters), here, target, [&](AcceptorId id) {
        const auto known = fates.find(id.value);
        if (known != fates.end()) return known->second;
        return std::find(here.begin(), here.end(), id) != here.end() ? VoterFate::lives : VoterFate::away;
    });
}

}  // namespace

TEST_CASE("voters grow with the mesh, by odd numbers, up to the target", "[voter_choice]") {
    CHECK(choose({1}, {1}) == ids({1}));
    CHECK(choose({1}, {1, 2}) == ids({1}));
    CHECK(choose({1}, {1, 2, 3}) == ids({1, 2, 3}));
    CHECK(choose({1, 2, 3}, {1, 2, 3, 4}) == ids({1, 2, 3}));
    CHECK(choose({1, 2, 3}, {1, 2, 3, 4, 5, 6}) == ids({1, 2, 3, 4, 5}));
    CHECK(choose({1, 2, 3}, {1, 2, 3, 4, 5, 6}, 3) == ids({1, 2, 3}));
}

TEST_CASE("a smaller target takes votes away, from those first who do not answer", "[voter_choice]") {
    CHECK(choose({1, 2, 3, 4, 5}, {1, 3, 4, 5}, 3) == ids({1, 3, 4}));
    CHECK(choose({1, 2, 3}, {2, 3}, 1) == ids({2}));
}

TEST_CASE("the vote of a dead node goes to a living one, if there is one", "[voter_choice]") {
    CHECK(choose({1, 2, 3}, {1, 2}) == ids({1, 2, 3}));
    CHECK(choose({1, 2, 3}, {1, 2, 4}) == ids({1, 2, 3}));  // it only restarts
    CHECK(choose({1, 2, 3}, {1, 2, 4}, 5, {{3, VoterFate::dead}}) == ids({1, 2, 4}));
    CHECK(choose({1, 2, 3}, {1, 2}, 5, {{3, VoterFate::dead}}) == ids({1, 2, 3}));
}

TEST_CASE("a lost memory does not keep its vote, even if fewer are left", "[voter_choice]") {
    CHECK(choose({1, 2, 3}, {1, 2, 4}, 5, {{3, VoterFate::lost}}) == ids({1, 2, 4}));
    CHECK(choose({1, 2, 3}, {1, 2}, 5, {{3, VoterFate::lost}}) == ids({1}));
    CHECK(choose({1, 2, 3, 4, 5}, {1, 2, 3, 4}, 5, {{5, VoterFate::lost}}) == ids({1, 2, 3}));
    CHECK(choose({1}, {2}, 5, {{1, VoterFate::lost}}) == ids({2}));
}
