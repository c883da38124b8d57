// sedge-ship-sim. A failing seed prints the command that replays it.
#include "tests/sim/seed_main.h"
#include "tests/sim/ship/ship_run.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<ShipBugName> program(
        {"sedge-ship-sim", "a log file that is shipped", run_ship, ship_bugs(), ship_marks()});
    return program.run({argv + 1, argv + argc});
}
