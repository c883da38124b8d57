// sedge-far-sim. A failing seed prints the command that replays it.
#include "tests/sim/far/far_run.h"
#include "tests/sim/seed_main.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<FarBugName> program(
        {"sedge-far-sim", "a mesh with a link to Kafka or to an MQTT broker", run_far, far_bugs(), far_marks()});
    return program.run({argv + 1, argv + argc});
}
