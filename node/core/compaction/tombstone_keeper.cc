#include "node/core/compaction/tombstone_keeper.h"

#include <algorithm>
#include <utility>

#include "node/core/base/frames.h"
#include "node/core/log/replica_log.h"
#include "node/core/requests/many/parts.h"
#include "schema/keys/last_value_table.h"

namespace sedge::node {
namespace {

constexpr std::size_t kTombstoneReadBytes = 256U << 10U;
constexpr std::size_t kTombstonesAskedAtOnce = 32;
constexpr std::uint64_t kFormerLeaderPatienceMs = 3 * kKeyWaitMs, kCheckRetryMs = 1'000;
// The values behind kept tombstones may have been deleted or purged since.
constexpr std::uint64_t kCheckAgainMs = 86'400'000;

bool has_moved_keys(const TopicDescription& topic) {
    return topic.config.compacts && topic.config.grown_from != kNeverGrown;
}

Offset compacted_end(const Partition& partition) {
    return partition.compacted == nullptr ? Offset{}
                                          : std::min(partition.compacted->dirty_from, partition.stable_end());
}

}  // namespace

TombstoneKeeper::TombstoneKeeper(const CoreContext& context, DiskReads& disk, Forwarder& forwarder,
                                 const RequestRouter& router, KeyLookups& lookups)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      forwarder_(forwarder),
      router_(router),
      lookups_(lookups),
      reads_(context.catalogue, disk) {}

TombstoneKeeper::Basis TombstoneKeeper::basis_of(const Topic& topic, const Partition& partition) {
    return {partition.life, partition.log == nullptr ? 0 : partition.log->id.value, topic.description.partitions,
            topic.description.config.grown_from};
}

TombstoneHolds::Kept TombstoneKeeper::kept_in(const Topic& topic, const Partition& partition) const {
    if (!has_moved_keys(topic.description)) return {partition.end};
    const auto found = logs_.find(partition.id);
    if (found == logs_.end() || found->second.basis != basis_of(topic, partition)) return {};
    return {found->second.checked_to, found->second.kept};
}

void TombstoneKeeper::on_tick(Now now) {
    if (now.monotonic_ms < due_ms_) return;
    due_ms_ = UINT64_MAX;
    if (step_ && !step_->is_reading) {
        const Topic* topic = catalogue_.find(step_->partition.topic);
        step_->has_failed = step_->has_failed || topic == nullptr || lifecycle_.is_shutting_down();
        while (!step_->has_failed && !step_->unasked.empty() && step_->asked.size() < kTombstonesAskedAtOnce)
            ask_next(now, *topic, *step_);
        if (step_->asked.empty()) end_step(now);
    }
    if (!step_) begin_step(now);
}

// --- Reading ---

void TombstoneKeeper::begin_step(Now now) {
    due_ms_ = now.monotonic_ms + options_.retention_check_interval_ms;
    if (!lifecycle_.may_replicate() || lifecycle_.is_shutting_down()) return;
    std::erase_if(logs_, [this](const auto& each) { return catalogue_.find(each.first) == nullptr; });
    for (const auto& [name, topic] : catalogue_.topics()) {
        if (!has_moved_keys(topic->description) || topic->is_ending) continue;
        for (const auto& partition : topic->partitions) {
            if (partition->is_elsewhere || compacted_end(*partition) == Offset{}) continue;
            Log& log = logs_[partition->id];
            const bool is_old = !log.kept.empty() && log.checked_to >= compacted_end(*partition) &&
                                now.monotonic_ms >= log.begun_ms + kCheckAgainMs;
            if (is_old || log.basis != basis_of(*topic, *partition))
                log = {basis_of(*topic, *partition), now.monotonic_ms};
            log.checked_to = std::max(log.checked_to, partition->start);
            log.checked_to = partition->lost_until(log.checked_to).value_or(log.checked_to);
            if (log.checked_to >= compacted_end(*partition) || now.monotonic_ms < log.retry_ms) continue;
            const Offset end = std::min(compacted_end(*partition), partition->next_lost(log.checked_to));
            step_.emplace(Step{.partition = partition->id, .end = end});
            reads_.start({0, partition->id, log.checked_to, end, kTombstoneReadBytes}, *this);
            due_ms_ = UINT64_MAX;
            return;
        }
    }
}

void TombstoneKeeper::on_read(Now /*now*/, std::uint64_t /*read_id*/, ReadResult& result) {
    if (!step_) return;
    Step& step = *step_;
    const Log& log = logs_.at(step.partition);
    due_ms_ = 0;
    step.is_reading = false;
    step.has_failed = result.outcome != ReadResult::Outcome::found || result.batches.empty();
    if (step.has_failed) return;
    step.end = std::min(step.end, end_of_batches(log.checked_to, result.batches));
    for_each_keyed_record(result.batches, log.checked_to, step.end, [&](const WalkedRecord& each) {
        const ByteView key = *each.record.key;
        if (each.record.value || key.size() > limits::kMaxLookupKeyBytes) return;
        const KeySighting sighting = sighting_of(step.partition.partition, each.record, each.origin());
        step.unasked.push_back({each.offset, {key.begin(), key.end()}, sighting});
    });
    // A stray key in any partition voids the counts, so every leader is asked once.
    if (step.unasked.empty() || !names_counts(log.basis.grown_from)) return;
    for (PartitionIndex each{0}; each.value < log.basis.partitions; ++each.value) step.others.push_back(each);
}

void TombstoneKeeper::end_step(Now now) {
    Step step = std::exchange(step_, std::nullopt).value_or(Step{});
    Log& log = logs_.at(step.partition);
    if (step.has_failed) {
        log.retry_ms = now.monotonic_ms + kCheckRetryMs;
        return;
    }
    std::ranges::sort(step.kept);
    log.kept.insert(log.kept.end(), step.kept.begin(), std::unique(step.kept.begin(), step.kept.end()));
    log.checked_to = step.end;
}

// --- Asking ---

void TombstoneKeeper::ask_next(Now now, const Topic& topic, Step& step) {
    const Tombstone tombstone = step.unasked.front();
    const Basis& basis = logs_.at(step.partition).basis;
    if (step.others.empty())
        step.others = other_partitions_of(tombstone.key, basis.grown_from, basis.partitions, step.partition.partition);
    if (step.others.size() <= 1) step.unasked.pop_front();
    if (step.others.empty()) return;
    const PartitionIndex other = step.others.back();
    step.others.pop_back();
    const GetKeyRequest request{topic.description.name, tombstone.key, other};
    const std::uint64_t id = next_id_++;
    step.asked.emplace(id, tombstone);
    const auto leader = topic.is_local ? std::nullopt : router_.remote_leader(topic, other);
    // A node that does not lead the partition rejects the request, which fails the step.
    if (!leader || !forwarder_.has_capacity_for(1))
        return lookups_.on_request(now, ConnectionId::internal().as_part_of(PartOf::tombstone_check), id, request);
    step.correlation_ids.emplace(
        forwarder_.query(now.monotonic_ms + kFormerLeaderPatienceMs, {*leader}, id, request, *this), id);
}

void TombstoneKeeper::on_query_response(std::uint64_t query, NodeId /*node*/, ByteView response) {
    if (!step_) return;
    if (const auto asked = step_->correlation_ids.extract(query))
        on_part(asked.mapped(), decode_part(response, GetKeyRequest{}));
}

void TombstoneKeeper::on_encoded_part(Send response) {
    on_part(response_correlation_id(response.header).value_or(0), decode_part(response.header, GetKeyRequest{}));
}

void TombstoneKeeper::on_part(std::uint64_t correlation_id, const ResponseBody& response) {
    if (!step_) return;
    const auto asked = step_->asked.extract(correlation_id);
    if (!asked) return;
    due_ms_ = 0;
    const auto* found = std::get_if<GetKeyResponse>(&response);
    const Basis& basis = logs_.at(step_->partition).basis;
    step_->has_failed =
        step_->has_failed || found == nullptr || (found->has_stray_keys && names_counts(basis.grown_from));
    if (found == nullptr || !found->record || !found->record->value ||
        found->record->partition == step_->partition.partition)
        return;
    const Tombstone& tombstone = asked.mapped();
    const auto counts = partition_counts_of(basis.grown_from, basis.partitions);
    if (is_later_sighting(tombstone.key, counts, mesh_tag(options_.mesh_id), tombstone.sighting,
                          sighting_of(*found->record)))
        step_->kept.push_back(tombstone.offset);
}

}  // namespace sedge::node
