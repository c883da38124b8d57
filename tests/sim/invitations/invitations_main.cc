// sedge-invitations-sim. A failing seed prints the command that replays it.
#include "tests/sim/invitations/invitations_run.h"
#include "tests/sim/seed_main.h"

int main(int argc, char** argv) {
    using namespace sedge::sim;
    SeedMain<InvitationBugName> program({"sedge-invitations-sim", "sites that enrol at a hub of three nodes",
                                         run_invitations, invitation_bugs(), invitation_marks()});
    return program.run({argv + 1, argv + argc});
}
