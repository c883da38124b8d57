#include "node/core/log/epoch_jump.h"

#include <catch2/catch.hpp>
#include <set>

#include "node/core/base/random.h"

using namespace sedge;
using namespace sedge::node;

TEST_CASE("copies of one disk start in different epochs") {
    Random random(1);
    std::set<Epoch> epochs;
    for (int copy = 0; copy < 500; ++copy) epochs.insert(jump_epoch(Epoch{7}, random.next()));
    CHECK(epochs.size() == 500);
    CHECK(*epochs.begin() > Epoch{7});
}

TEST_CASE("epochs rise through a million starts, and stay below 2^31") {
    Random random(2);
    Epoch epoch;
    bool rises = true;
    for (int start = 1; start <= 1'000'000; ++start) {
        const Epoch next = jump_epoch(epoch, random.next());
        rises = rises && next > epoch;
        epoch = next;
        if (start == 100) CHECK(epoch_window(epoch) >= 1U << 20);
        if (start == 10'000) CHECK(epoch_window(epoch) >= 1U << 14);
    }
    CHECK(rises);
    CHECK(epoch.value < 1U << 31);
}
