// sedge-defaults-sim. A failing seed prints the command that replays it.
#include "tests/sim/defaults/defaults_run.h"
#include "tests/sim/seed_main.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<LinkBugName> program({"sedge-defaults-sim", "a site with no option set, which grows, shrinks and fills up",
                                   run_defaults, defaults_bugs(), defaults_marks()});
    return program.run({argv + 1, argv + argc});
}
