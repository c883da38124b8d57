#include "node/core/base/set_digest.h"

#include <catch2/catch.hpp>
#include <set>

namespace sedge::node {

TEST_CASE("a set digest depends on the elements and not on their order", "[set_digest]") {
    SetDigest forwards;
    SetDigest backwards;
    forwards.add(as_bytes("a"), {1, 2});
    forwards.add(as_bytes("b"), {3, 4});
    backwards.add(as_bytes("c"), {5, 6});
    backwards.add(as_bytes("b"), {3, 4});
    backwards.add(as_bytes("a"), {1, 2});
    CHECK(forwards.value() != backwards.value());
    backwards.remove(as_bytes("c"), {5, 6});
    CHECK(forwards.value() == backwards.value());
}

TEST_CASE("epochs that move between two partitions change a set digest", "[set_digest]") {
    constexpr std::uint64_t kEpochs = 100;
    std::set<std::uint64_t> values;
    for (std::uint64_t first = 0; first < kEpochs; ++first) {
        for (std::uint64_t second = 0; second < kEpochs; ++second) {
            SetDigest digest;
            digest.add(as_bytes("t"), {0, first});
            digest.add(as_bytes("t"), {1, second});
            values.insert(digest.value());
        }
    }
    CHECK(values.size() == kEpochs * kEpochs);
}

}  // namespace sedge::node
