// A mesh in virtual time: it sets up the nodes and clients of a run, moves the time on, and owns the parts below.
#pragma once

#include "tests/sim/mesh/keys/key_history.h"
#include "tests/sim/mesh/mesh_checks.h"
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_losses.h"
#include "tests/sim/mesh/mesh_network.h"
#include "tests/sim/mesh/mesh_scaling.h"
#include "tests/sim/mesh/mesh_users.h"

namespace sedge::sim {

class MeshWorld {
  public:
    explicit MeshWorld(const MeshOptions& options);
    // Throws Violation.
    void run();
    MeshResult take_result();
    std::unique_ptr<MeshNode> make_node(std::size_t index);

  private:
    void make_topics();
    void make_clients();
    void step();
    void run_until(std::uint64_t until_us);
    void end_stopped();
    void check_idle_mesh();
    void make_compaction();
    void check_keys();
    void make_transactions();
    void end_transactions();
    void check_revocation();
    void read_everything();

    GroupLedger group_;  // outlives the clients
    KeyHistory keys_;    // likewise
    MeshState world_;
    MeshNetwork network_{world_, faults_, checks_, scaling_, user_checks_};
    MeshFaults faults_{world_, losses_, scaling_, *this};
    MeshLosses losses_{world_, faults_};
    MeshChecks checks_{world_, scaling_, user_checks_};
    MeshScaling scaling_{world_, faults_, checks_};
    MeshUsers user_checks_{world_};
};

}  // namespace sedge::sim
