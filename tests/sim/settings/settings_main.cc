// sedge-settings-sim. A failing seed prints the command that replays it.
#include "tests/sim/seed_main.h"
#include "tests/sim/settings/settings_run.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<SettingsBugName> program({"sedge-settings-sim", "three linked meshes that write the same keys",
                                       run_settings, settings_bugs(), settings_marks()});
    return program.run({argv + 1, argv + argc});
}
