#include "client/cli/input/failed_lines.h"

#include <catch2/catch.hpp>

namespace sedge::cli {

TEST_CASE("lines that failed are named from the first on, in whatever order they fail", "[failed_lines]") {
    const auto text_of = [](std::initializer_list<std::uint64_t> lines) {
        FailedLines failed;
        for (const std::uint64_t line : lines) failed.add(line);
        return failed.text();
    };
    CHECK(text_of({7}) == "1 record was not acknowledged: line 7");
    CHECK(text_of({9, 7, 8}) == "3 records were not acknowledged: lines 7 to 9");
    CHECK(text_of({5, 1, 3}) == "3 records were not acknowledged: lines 1, 3, 5");
    CHECK(text_of({20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 2}) ==
          "12 records were not acknowledged: lines 2, 20, 21, 22, 23, 24, 25, 26, 27, 28 and others up to 30");
}

}  // namespace sedge::cli
