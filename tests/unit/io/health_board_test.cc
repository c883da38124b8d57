#include "node/io/os/health_board.h"

#include <algorithm>
#include <catch2/catch.hpp>

TEST_CASE("old reports never keep a new one off the board", "[health_board]") {
    sedge::node::HealthBoard board;
    board.report("records_set_aside", "file", "kept");
    for (int i = 0; i < 1000; ++i) board.report("quarantine", std::to_string(i), "damaged");
    const auto problems = board.problems();
    CHECK(problems.size() == 201);
    CHECK(std::ranges::count(problems, "file", &sedge::HealthProblem::subject) == 1);
    CHECK(std::ranges::count(problems, "999", &sedge::HealthProblem::subject) == 1);
}
