#include "client/cli/output/problem_groups.h"

#include <catch2/catch.hpp>

namespace sedge::cli {
namespace {

TEST_CASE("a few problems keep their rows, and many are counted", "[problem_groups]") {
    std::vector<HealthProblem> problems{{"disk_full", "n1", "free space"}, {"disk_full", "n2", "free space"}};
    CHECK(grouped_problems(problems, false).size() == 2);
    CHECK(grouped_problems(problems, true).at(0).subject == "n1, n2");
    for (int i = 0; i < 100; ++i) {
        problems.push_back({"no_leader", "t/" + std::to_string(i), "start n3"});
        problems.push_back({"damaged", "u/" + std::to_string(i), "offset " + std::to_string(i)});
    }
    const auto rows = grouped_problems(problems, false);
    REQUIRE(rows.size() == 2 + 1 + 6);
    CHECK(rows[2].subject == "t/0, t/1, t/2, t/3, t/4 and 95 more (100 in all)");
    CHECK(rows[3].message == "offset 0");
    CHECK(rows.back().subject == "95 more (100 in all)");
}

}  // namespace
}  // namespace sedge::cli
