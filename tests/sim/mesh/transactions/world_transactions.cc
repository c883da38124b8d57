// Connects the transactions to the world.
#include <utility>

#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_world.h"

namespace sedge::sim {

// A fifth of the mixed worlds has transactions. Call it after make_clients(), because the other clients cannot read
// their topics.
void MeshWorld::make_transactions() {
    const bool is_chosen =
        &world_.scenario == &mixed_scenario() && (world_.options.seed % 10 == 1 || world_.options.seed % 10 == 8);
    if (!world_.scenario.has_transactions && !is_chosen) return;
    const auto later = [this](std::uint64_t delay_us, std::function<void()> action) {
        world_.events.schedule(world_.clock.now_us() + delay_us, [this, action = std::move(action)] {
            if (!world_.calm) action();
        });
    };
    const auto kill = [this](std::size_t victim) {
        if (world_.in_peace()) return false;
        faults_.end(victim, world_.random.one_in(2));
        faults_.restart_later(victim, 1'000'000);
        return true;
    };
    world_.transactions = std::make_unique<MeshTransactions>(
        world_.options, MeshTransactions::World{world_.nodes, world_.client_world, later, kill});
    for (const MeshTopic& topic : world_.transactions->topics()) {
        world_.topics.push_back(topic);
        if (topic.compacts) world_.compaction.watch(topic.name);
    }
    for (auto& client : world_.transactions->make_clients()) world_.clients.push_back(std::move(client));
}

// The audit has read their topics. The checks that follow it expect a record at every offset.
void MeshWorld::end_transactions() {
    for (const auto& node : world_.nodes) {
        for (const auto& view : node->broker().partitions()) {
            if (!is_transaction_topic(view.topic) || !view.is_kept) continue;
            if (world_.compaction.watches(view.topic)) {
                world_.compaction.check_end(*node, view.id);
            } else {
                world_.committed.check(*node, view);
            }
        }
    }
    std::erase_if(world_.topics, [](const MeshTopic& each) { return is_transaction_topic(each.name); });
}

}  // namespace sedge::sim
