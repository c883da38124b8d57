#include "node/core/requests/produce/write_fences.h"

#include <cassert>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/log/replica_role.h"

namespace sedge::node {

WriteFence& WriteFences::fence_of(Partition& partition) {
    assert(is_led_here(partition));
    const WriteFence::Leadership leadership{appender_.append_epoch(partition), partition.life};
    if (partition.fence == nullptr || !partition.fence->belongs_to(leadership))
        partition.fence = std::make_unique<WriteFence>(leadership, random_.next());
    return *partition.fence;
}

// A replica that has yet to follow may hold a batch of the former leader, and could become the next one.
Status WriteFences::check_followed(const Partition& partition) const {
    if (!partition.is_replicated()) return {};
    const LeaderReplicas& replicas = partition.role->leader().replicas;
    bool has_all = true;
    replicas.for_each_in_sync([&](const Replica& each) {
        has_all = has_all && (each.node == options_.node_id || replicas.followers().contains(each));
    });
    if (has_all) return {};
    return {ErrorCode::not_leader, node_name(options_) + " has just taken over the partition; try again"};
}

bool WriteFences::admit(const ConnectionId& from, std::uint64_t correlation_id, Partition& partition) {
    const StampedFence& batch = from.stamp.fence;
    if (batch.needs == StampedFence::kEndsTerm && fence_of(partition).term() == batch.term) partition.fence.reset();
    WriteFence& fence = fence_of(partition);
    const WriteFence::Verdict verdict = fence.check(batch, partition.end);
    if (verdict == WriteFence::Verdict::admitted) return true;
    if (Status status = check_followed(partition); !status.ok()) {
        responder_.reject(from, correlation_id, std::move(status));
        return false;
    }
    const bool is_other_term = verdict == WriteFence::Verdict::other_term;
    Status status = is_other_term ? Status{ErrorCode::fenced, "the partition's leader has begun a new term"}
                                  : Status{ErrorCode::condition_failed, "the writer has missed a claim or a move"};
    const Offset number{is_other_term ? fence.term() : fence.floor()};
    if (partition.is_replicated()) {
        replicas_.reject_as_leader(partition, from, correlation_id, std::move(status), number);
    } else {
        responder_.reject(from, correlation_id, std::move(status), number);
    }
    return false;
}

void WriteFences::on_seal(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                          const ListOffsetsRequest& request) {
    Topic* topic = catalogue_.find(request.topic);
    if (topic == nullptr) return responder_.reject(from, correlation_id, no_topic(request.topic));
    Partition* partition = topic->partition(request.partition);
    if (partition == nullptr)
        return responder_.reject(from, correlation_id, no_partition(topic->description.name, topic->partitions.size()));
    if (!is_led_here(*partition)) {
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::not_leader, node_name(options_) + " does not lead the partition"});
    }
    WriteFence& fence = fence_of(*partition);
    fence.raise(from.stamp.fence.needs, partition->end);
    auto serve = [this, from, correlation_id, partition, end = fence.end_at_floor()] {
        Status status = check_followed(*partition);
        if (status.ok() && partition->high_watermark < end)
            status = {ErrorCode::not_leader, "the partition's last records are not committed yet; try again"};
        if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
        const auto [offset, last_epoch] = partition->position_at(partition->high_watermark);
        responder_.respond(from, correlation_id, ListOffsetsResponse{offset, last_epoch});
    };
    if (!partition->is_replicated()) return serve();
    replicas_.read_as_leader(now, *partition, {from, correlation_id, std::move(serve)});
}

}  // namespace sedge::node
