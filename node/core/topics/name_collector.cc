#include "node/core/topics/name_collector.h"

#include <algorithm>

#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kCollectorIntervalMs = 500;
constexpr std::size_t kMinDeadRegisters = 256;
// Once the registers are half full, a round may rewrite this many living ones for each dead one.
constexpr std::size_t kCrowdedRewrites = 16;

}  // namespace

void NameCollector::on_tick(Now now) {
    if (now.monotonic_ms < next_review_ms_ || !has_work()) return;
    next_review_ms_ = now.monotonic_ms + kCollectorIntervalMs;
    Registers& registers = cluster_.registers();
    if (!lifecycle_.knows_all_topics() || registers.voters().changing()) return;
    const bool is_under_way = registers.voters().is_forgetting();
    if (!is_under_way) reviewed_ = stamp();
    if (!is_responsible()) return;
    if (is_under_way) return registers.forget_unneeded(now.monotonic_ms);
    const DeadUserRegisters of_users = count_dead_user_registers(registers);
    if (is_round_worthwhile(of_users)) registers.forget_unneeded(now.monotonic_ms, of_users.known + of_users.empty > 0);
}

// A removal of a user changes only the bytes. A user that had a key needs a second round after its claim is gone.
NameCollector::Stamp NameCollector::stamp() const {
    const Registers& registers = cluster_.registers();
    return {catalogue_.changes(), registers.known().size(), registers.memory().size(), registers.used_bytes(0),
            registers.voters().users_floor};
}

bool NameCollector::is_responsible() const {
    if (!cluster_.can_store(options_.node_id)) return false;
    return std::ranges::none_of(cluster_.living_peers(),
                                [this](NodeId peer) { return peer < options_.node_id && cluster_.can_store(peer); });
}

bool NameCollector::is_round_worthwhile(const DeadUserRegisters& of_users) const {
    const Registers& registers = cluster_.registers();
    std::size_t names = 0, dead = of_users.known;
    for (const auto& [key, chosen] : registers.known()) {
        if (is_topic_key(key)) ++names;
        const auto partition = partition_of_register(key);
        if (partition && catalogue_.find(partition->topic) == nullptr) ++dead;
    }
    dead += names - std::min(names, catalogue_.size());
    const std::size_t living = registers.known().size() - dead;
    dead += of_users.empty;
    const bool is_crowded = registers.is_full(cluster_.smallest_segment_bytes() / mesh_limits::kCheckpointShare / 2) ||
                            registers.known().size() >= mesh_limits::kMaxRegisterKeys / 2;
    if (is_crowded) return dead > living / kCrowdedRewrites;
    return options_.forgets_eagerly ? dead > 0 : dead >= std::max(kMinDeadRegisters, living);
}

}  // namespace sedge::node
