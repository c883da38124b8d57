#include "client/net/in_turns.h"

#include <catch2/catch.hpp>
#include <map>
#include <set>

namespace sedge {

TEST_CASE("of too many entries each has its turn", "[in_turns]") {
    const std::map<int, char> all{{1, 'a'}, {2, 'b'}, {3, 'c'}, {4, 'd'}, {5, 'e'}, {6, 'f'}, {7, 'g'}};
    int last = 0;
    for (int round = 0; round < 3; ++round) {
        std::set<int> seen;
        for (int turn = 0; turn < 3; ++turn) {
            auto some = all;
            keep_next(some, 3, last);
            CHECK(some.size() <= 3);
            for (const auto& [key, value] : some) seen.insert(key);
        }
        CHECK(seen.size() == all.size());
    }
    auto few = all;
    keep_next(few, 7, last);
    CHECK(few == all);
}

}  // namespace sedge
