#include "node/core/log/partition_register.h"

#include <algorithm>
#include <utility>

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxIsr = 16;

bool leads(const PartitionRegister& current, Epoch epoch, std::uint64_t nonce) {
    return current.epoch == epoch && current.leader_nonce == nonce && !current.resigned;
}

}  // namespace

bool PartitionRegister::in_sync(const Replica& replica) const {
    return std::binary_search(isr.begin(), isr.end(), replica);
}

void encode_partition_register(const PartitionRegister& value, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(value.placement != 0 ? 7 : value.is_unclean ? 6 : 5);
    writer.uint(value.epoch.value);
    writer.uint(value.leader.value);
    writer.uint(value.leader_nonce);
    writer.boolean(value.resigned);
    writer.array(static_cast<std::uint32_t>((value.isr.size() + (value.begins_at ? 1 : 0)) * 2));
    if (value.begins_at) {
        writer.uint(0);
        writer.uint(value.begins_at->value);
    }
    for (const Replica& replica : value.isr) {
        writer.uint(replica.node.value);
        writer.uint(replica.log.value);
    }
    if (value.is_unclean || value.placement != 0) writer.boolean(value.is_unclean);
    if (value.placement != 0) writer.uint(value.placement);
}

std::optional<PartitionRegister> decode_partition_register(ByteView bytes) {
    MsgpackReader reader(bytes);
    const auto fields = reader.array();
    if (!fields || *fields < 5 || *fields > 7) return std::nullopt;
    const auto epoch = reader.uint();
    const auto leader = reader.uint();
    const auto nonce = reader.uint();
    const auto resigned = reader.boolean();
    const auto size = reader.array();
    if (!epoch || !leader || !nonce || !resigned || !size || *epoch > UINT32_MAX) return std::nullopt;
    if (*size == 0 || *size % 2 != 0 || *size > (kMaxIsr + 1) * 2) return std::nullopt;
    PartitionRegister value{Epoch{static_cast<std::uint32_t>(*epoch)}, NodeId{*leader}, *nonce, *resigned, {}};
    for (std::uint32_t i = 0; i < *size / 2; ++i) {
        const auto node = reader.uint();
        const auto log = reader.uint();
        if (!node || !log) return std::nullopt;
        if (i == 0 && *node == 0)
            value.begins_at = Offset{*log};
        else
            value.isr.push_back({NodeId{*node}, LogId{*log}});
    }
    if (value.isr.empty()) return std::nullopt;
    const auto is_unclean = fields == 5u ? false : reader.boolean();
    if (!is_unclean || (fields == 6u && !*is_unclean)) return std::nullopt;
    value.is_unclean = *is_unclean;
    if (fields == 7u) {
        const std::uint64_t placement = reader.uint().value_or(0);
        if (placement == 0 || placement > UINT32_MAX) return std::nullopt;
        value.placement = static_cast<std::uint32_t>(placement);
    }
    const bool sorted_once = std::adjacent_find(value.isr.begin(), value.isr.end(), std::greater_equal<>()) == value.isr.end();
    return sorted_once && reader.at_end() ? std::optional(std::move(value)) : std::nullopt;
}

std::optional<PartitionRegister> found_partition(const std::optional<PartitionRegister>& current, Replica leader,
                                                 std::uint64_t nonce, Epoch after) {
    if (current) return std::nullopt;
    return PartitionRegister{Epoch{after.value + 1}, leader.node, nonce, false, {leader}};
}

std::optional<PartitionRegister> restart_partition(const std::optional<PartitionRegister>& current, Replica leader, std::uint64_t nonce,
                                                   Epoch after, std::uint32_t abandoned_at) {
    if (current && current->placement >= abandoned_at) return std::nullopt;
    auto next = found_partition(std::nullopt, leader, nonce, current ? std::max(after, current->epoch) : after);
    next->placement = abandoned_at;
    return next;
}

std::optional<PartitionRegister> take_over(const PartitionRegister& current, Replica candidate, std::uint64_t nonce,
                                           const std::function<bool(NodeId)>& is_dead, bool keeps_isr, Epoch at_least) {
    if (!current.in_sync(candidate)) return std::nullopt;
    const bool own_restart = current.leader == candidate.node && current.leader_nonce != nonce;
    if (!current.resigned && !own_restart && !is_dead(current.leader)) return std::nullopt;
    PartitionRegister next{Epoch{current.epoch.value + 1}, candidate.node, nonce, false, {}, current.begins_at, current.is_unclean,
                           current.placement};
    next.epoch = std::max(next.epoch, at_least);
    for (const Replica& replica : current.isr)
        if (replica.node == candidate.node ? replica == candidate : keeps_isr || !is_dead(replica.node)) next.isr.push_back(replica);
    return next;
}

std::optional<PartitionRegister> catch_up_epoch(const PartitionRegister& current, Epoch seen, Epoch next) {
    if (current.epoch >= seen) return std::nullopt;
    PartitionRegister raised = current;
    raised.epoch = next;
    raised.leader_nonce = 0;
    return raised;
}

PartitionRegister go_on_alone(const PartitionRegister& waited) {
    PartitionRegister next = waited;
    next.epoch = Epoch{waited.epoch.value + 1};
    next.is_unclean = true;
    std::erase_if(next.isr, [&](const Replica& each) { return each.node != waited.leader; });
    return next;
}

std::optional<PartitionRegister> add_to_isr(const PartitionRegister& current, Epoch epoch, std::uint64_t nonce,
                                            Replica replica, std::size_t replicas) {
    if (!leads(current, epoch, nonce) || current.in_sync(replica) || current.isr.size() >= kMaxIsr) return std::nullopt;
    PartitionRegister next = current;
    // A new log of the same node replaces the one that it lost.
    std::erase_if(next.isr, [&](const Replica& other) { return other.node == replica.node && other.node != current.leader; });
    next.isr.insert(std::upper_bound(next.isr.begin(), next.isr.end(), replica), replica);
    if (next.isr.size() >= replicas) next.is_unclean = false;
    return next;
}

std::optional<PartitionRegister> remove_from_isr(const PartitionRegister& current, Epoch epoch, std::uint64_t nonce,
                                                 Replica replica) {
    if (!leads(current, epoch, nonce) || !current.in_sync(replica) || replica.node == current.leader) return std::nullopt;
    PartitionRegister next = current;
    std::erase(next.isr, replica);
    return next;
}

std::optional<PartitionRegister> resign(const PartitionRegister& current, Epoch epoch, std::uint64_t nonce) {
    if (!leads(current, epoch, nonce)) return std::nullopt;
    PartitionRegister next = current;
    next.resigned = true;
    return next;
}

std::optional<PartitionRegister> switch_replicas(const PartitionRegister& current, std::vector<Replica> staying, std::uint32_t version,
                                                 std::size_t replicas) {
    if (current.resigned || current.placement >= version || std::ranges::count(staying, current.leader, &Replica::node) == 0) return std::nullopt;
    PartitionRegister next = current;
    next.isr = std::move(staying);
    next.placement = version;
    if (next.isr.size() >= replicas) next.is_unclean = false;
    return next;
}

std::optional<PartitionRegister> begun(const PartitionRegister& current, Epoch epoch, std::uint64_t nonce) {
    if (!leads(current, epoch, nonce) || !current.begins_at) return std::nullopt;
    PartitionRegister next = current;
    next.begins_at.reset();
    return next;
}

std::optional<PartitionRegister> recover(const PartitionRegister& current, const PartitionRegister& lost, Replica best, Offset begins_at,
                                         bool marks_unclean) {
    if (current != lost) return std::nullopt;
    constexpr std::uint64_t kNoStart = 0;
    return PartitionRegister{Epoch{lost.epoch.value + 1}, best.node, kNoStart, true, {best}, begins_at, lost.is_unclean || marks_unclean,
                             lost.placement};
}

}  // namespace sedge::node
