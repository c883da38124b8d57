// sedge-growth-sim. A failing seed prints the command that replays it.
#include "tests/sim/growth/growth_run.h"
#include "tests/sim/seed_main.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<GrowthBugName> program({"sedge-growth-sim", "last values in a compacted topic that gains partitions",
                                     run_growth, growth_bugs(), growth_marks()});
    return program.run({argv + 1, argv + argc});
}
