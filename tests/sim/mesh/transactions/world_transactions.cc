// Connects the transactions to the world.
#include <utility>

#include "tests/sim/mesh/mesh_world.h"

namespace sedge::sim {

// A fifth of the mixed worlds has transactions. Call it after make_clients(), because the other clients cannot read
// their topics.
void MeshWorld::make_transactions() {
    const bool is_chosen = &scenario_ == &mixed_scenario() && (options_.seed % 10 == 1 || options_.seed % 10 == 8);
    if (!scenario_.has_transactions && !is_chosen) return;
    const auto later = [this](std::uint64_t delay_us, std::function<void()> action) {
        events_.schedule(clock_.now_us() + delay_us, [this, action = std::move(action)] {
            if (!calm_) action();
        });
    };
    const auto kill = [this](std::size_t victim) {
        if (in_peace()) return false;
        end(victim, random_.one_in(2));
        restart_later(victim, 1'000'000);
        return true;
    };
    transactions_ =
        std::make_unique<MeshTransactions>(options_, MeshTransactions::World{nodes_, client_world_, later, kill});
    for (const MeshTopic& topic : transactions_->topics()) {
        topics_.push_back(topic);
        if (topic.compacts) compaction_.watch(topic.name);
    }
    for (auto& client : transactions_->make_clients()) clients_.push_back(std::move(client));
}

// The audit has read their topics. The checks that follow it expect a record at every offset.
void MeshWorld::end_transactions() {
    for (const auto& node : nodes_) {
        for (const auto& view : node->broker().partitions()) {
            if (!is_transaction_topic(view.topic) || !view.is_kept) continue;
            if (compaction_.watches(view.topic)) {
                compaction_.check_end(*node, view.id);
            } else {
                committed_.check(*node, view);
            }
        }
    }
    std::erase_if(topics_, [](const MeshTopic& each) { return is_transaction_topic(each.name); });
}

}  // namespace sedge::sim
