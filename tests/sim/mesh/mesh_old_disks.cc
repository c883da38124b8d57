// A copy of a disk that runs beside its original. The promise holds while the original is reachable; mesh_lying_disk.cc has disks that go back in time.
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
void MeshWorld::start_double(std::size_t original) {
    MeshNode& node = *nodes_[original];
    if (double_ || node.paused(clock_.now_us()) || !cut_.empty() || was_only_voter(original) || lie_ || !survives_loss_of(original)) return;
    if (!voters_survive_loss_of(original)) return;  // each of the two may find that the other one knows more
    mark("copies started");
    note("a copy of " + node.name() + " starts beside it");
    ledger_.on_copied(original);
    double_of_ = original;
    double_ = make_node(nodes_.size());
    double_->put_back(node.backup());
    double_->feature_level = node.feature_level;
    std::vector<node::Member> known;
    for (const auto& other : nodes_)
        if (other->running() && other->id() != node.id()) known.push_back(other->member());
    double_->start(clock_.now(), known, settings_);
    stream_->on_start(nodes_.size());
}

// The mesh does not let a process go on as its node: then another one lives as that node, and whoever runs the mesh takes this one away.
void MeshWorld::on_expelled(std::size_t index) {
    // Two processes that start at the same time may reject each other. The service manager starts the original again.
    constexpr std::uint64_t kRefusalUnderWayUs = 1'000'000;
    if (!double_ && index == double_of_ && copy_refused_us_ && clock_.now_us() < *copy_refused_us_ + kRefusalUnderWayUs) {
        copy_refused_us_.reset();
        end(index, false);
        return restart_later(index);
    }
    if (!double_) violated(nodes_[index]->name() + " is told to end: " + nodes_[index]->last_words());
    const bool is_copy = index == nodes_.size();
    note((is_copy ? "the copy of " : "the original ") + nodes_[double_of_]->name() + " ends: " + (is_copy ? *double_ : *nodes_[index]).last_words());
    if (is_copy) copy_refused_us_ = clock_.now_us();
    mark(is_copy ? "copies refused" : "originals replaced");
    if (!is_copy) {
        if (index != double_of_) violated(nodes_[index]->name() + " is told to end, and another node was copied");
        end(index, false);
        double_->end(false);
        nodes_[index]->put_back(double_->backup());
        ledger_.on_wiped(index);
        restart_later(index);
    }
    double_.reset();
    ledger_.on_wiped(nodes_.size());
}

}  // namespace sedge::sim
