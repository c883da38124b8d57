// A copy of a disk that runs beside its original. The promise holds while the original is reachable; mesh_lying_disk.cc has disks that go back in time.
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_losses.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
void MeshFaults::start_double(std::size_t original) {
    MeshNode& node = *world_.nodes[original];
    if (world_.twin || node.paused(world_.clock.now_us()) || !world_.cut.empty() || losses_.was_only_voter(original) || world_.lie || !losses_.survives_loss_of(original)) return;
    if (!losses_.voters_survive_loss_of(original)) return;  // each of the two may find that the other one knows more
    world_.mark("copies started");
    world_.note("a copy of " + node.name() + " starts beside it");
    world_.ledger.on_copied(original);
    world_.twin_of = original;
    world_.twin = runner_.make_node(world_.nodes.size());
    world_.twin->put_back(node.backup());
    world_.twin->feature_level = node.feature_level;
    std::vector<node::Member> known;
    for (const auto& other : world_.nodes)
        if (other->running() && other->id() != node.id()) known.push_back(other->member());
    world_.twin->start(world_.clock.now(), known, world_.settings);
    world_.stream->on_start(world_.nodes.size());
}

// The mesh does not let a process go on as its node: then another one lives as that node, and whoever runs the mesh takes this one away.
void MeshFaults::on_expelled(std::size_t index) {
    // Two processes that start at the same time may reject each other. The service manager starts the original again.
    constexpr std::uint64_t kRefusalUnderWayUs = 1'000'000;
    if (!world_.twin && index == world_.twin_of && copy_refused_us_ && world_.clock.now_us() < *copy_refused_us_ + kRefusalUnderWayUs) {
        copy_refused_us_.reset();
        end(index, false);
        return restart_later(index);
    }
    if (!world_.twin) violated(world_.nodes[index]->name() + " is told to end: " + world_.nodes[index]->last_words());
    const bool is_copy = index == world_.nodes.size();
    world_.note((is_copy ? "the copy of " : "the original ") + world_.nodes[world_.twin_of]->name() + " ends: " + (is_copy ? *world_.twin : *world_.nodes[index]).last_words());
    if (is_copy) copy_refused_us_ = world_.clock.now_us();
    world_.mark(is_copy ? "copies refused" : "originals replaced");
    if (!is_copy) {
        if (index != world_.twin_of) violated(world_.nodes[index]->name() + " is told to end, and another node was copied");
        end(index, false);
        world_.twin->end(false);
        world_.nodes[index]->put_back(world_.twin->backup());
        world_.ledger.on_wiped(index);
        restart_later(index);
    }
    world_.twin.reset();
    world_.ledger.on_wiped(world_.nodes.size());
}

}  // namespace sedge::sim
