#include "node/core/replication/partition_proposer.h"

#include <utility>

#include "node/core/base/mesh_limits.h"
#include "node/core/log/replica_role.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {

std::uint64_t isr_timeout_ms(const Cluster& cluster, const PartitionRegister& chosen, std::uint64_t at_least_ms,
                             RoundTrips count) {
    // Every partition asks at every review, and on a LAN no link is long enough to matter.
    if (cluster.links().slowest_timeout_ms(at_least_ms, count) == at_least_ms) return at_least_ms;
    for (const Replica& each : chosen.isr) {
        if (each.node != chosen.leader) at_least_ms = cluster.links().timeout_ms(each.node, at_least_ms, count);
    }
    return at_least_ms;
}

std::optional<PartitionRegister> partition_register_in(const RegisterValue& value) {
    return value.empty() ? std::nullopt : decode_partition_register(value);
}

void PartitionProposer::propose(Now now, Partition& partition, Change change) {
    ReplicaRole& role = *partition.role;
    role.candidacy.begin_proposal();
    pacer_.on_proposed();
    // A proposal that succeeds also proves the leadership for a round; see leader_lease.h.
    if (role.has_leader_role()) role.leader().rounds.begin_with_proposal();
    cluster_.change_register(
        now, partition_key(partition.id),
        [change = std::move(change)](const RegisterValue& current) -> std::optional<RegisterValue> {
            const auto next = change(partition_register_in(current));
            if (!next) return std::nullopt;
            RegisterValue value;
            encode_partition_register(*next, value);
            return value;
        },
        [this, id = partition.id, began_ms = now.monotonic_ms](Now later, const RegisterValue& value) {
            pacer_.on_decided(later.monotonic_ms - began_ms);
            Partition* changed = catalogue_.find(id);
            if (changed == nullptr || changed->role == nullptr) return;
            changed->role->candidacy.end_proposal();
            listener_.on_proposal_finished(later, *changed, value);
        });
}

void PartitionProposer::read(Now now, Partition& partition) {
    partition.role->candidacy.pause(now.monotonic_ms);
    propose(now, partition, [](const auto&) { return std::nullopt; });
}

void PartitionProposer::resign(Now now, Partition& partition, Epoch epoch) {
    propose(now, partition, [epoch, nonce = options_.start_nonce](const auto& current) {
        return current ? node::resign(*current, epoch, nonce) : std::nullopt;
    });
}

}  // namespace sedge::node
