#include "node/core/keys/key_conditions.h"

#include <algorithm>
#include <string>

#include "node/core/base/errors.h"
#include "schema/batch/batch_assembly.h"
#include "schema/keys/key_writes.h"
#include "schema/topics/partitioner.h"

namespace sedge::node {
namespace {

// By one request: about as many as a batch of records can take.
constexpr std::uint64_t kMaxSkippedOffsets = 4U << 20U;

std::optional<Offset> offset_of_value(std::optional<LastRecord> last) {
    return last && last->has_value ? std::optional(last->offset) : std::nullopt;
}

Status check_conditional_write(const KeyConditions::Write& write, const Topic& topic, const Partition& partition) {
    const TopicConfig& config = topic.description.config;
    const std::string& name = topic.description.name;
    if (!config.compacts || !config.partitions_fixed) {
        const std::string settings = config.compacts           ? "partitions_fixed=true"
                                     : config.partitions_fixed ? "cleanup=compact"
                                                               : "cleanup=compact partitions_fixed=true";
        const std::string warning = config.compacts ? ""
                                                    : ". That deletes all but the last value of each key for good, "
                                                      "so use another topic if you need the older ones";
        return {ErrorCode::invalid_config,
                "a condition needs a compacted topic with a fixed number of partitions: `sedge topic alter " + name +
                    " " + settings + "`" + warning + "; nothing was stored"};
    }
    const KeyCondition& condition = write.request.condition;
    if (condition.if_offset && condition.if_absent)
        return {ErrorCode::bad_request, "'if_offset' and 'if_absent' exclude each other"};
    if (!write.key || write.request.acks != Acks::all) {
        return {ErrorCode::bad_request,
                "a condition needs acks=all and a single record with a key, outside a transaction"};
    }
    const PartitionIndex home = partition_of_key(*write.key, topic.description.partitions);
    if (home == partition.id.partition) return {};
    return {ErrorCode::bad_request, "a conditional write goes to its key's partition, " + std::to_string(home.value)};
}

}  // namespace

KeyConditions::KeyConditions(const CoreContext& context, Responder& responder, LogAppender& appender,
                             ReplicaManager& replicas, KeyIndexes& indexes)
    : options_(context.options),
      catalogue_(context.catalogue),
      responder_(responder),
      appender_(appender),
      replicas_(replicas),
      indexes_(indexes) {}

std::optional<Status> KeyConditions::check(Now now, const Write& write, Topic& topic, Partition& partition) {
    if (Status status = check_conditional_write(write, topic, partition); !status.ok()) return status;
    appender_.flush(now, partition);
    const Result<KeyIndex*> index = indexes_.advance(now, topic, partition);
    if (!index.ok()) return index.status();
    const Offset indexed_end = (*index)->end();
    const auto tail = indexed_end < partition.stable_end() ? std::nullopt : cached_tail(partition, indexed_end);
    if (!tail) return wait(now, write, partition, partition.end, std::nullopt);

    std::optional<LastRecord> last = (*index)->find(*write.key);
    if (last && last->offset < partition.start) last.reset();
    bool may_be_aborted = false;
    for_each_keyed_record(*tail, indexed_end, partition.end, [&](const WalkedRecord& each) {
        if (!std::ranges::equal(*each.record.key, *write.key)) return;
        last = {each.offset, each.record.value.has_value()};
        may_be_aborted = each.batch.is_transactional;
    });
    const auto version_at = [&](Offset offset) {
        return KeyVersion{offset, partition.position_at(offset + 1).last_epoch};
    };
    if (!may_be_aborted && write.request.condition.holds_for(offset_of_value(last).transform(version_at)))
        return skip_to(now, topic, partition, write.request.min_offset);
    if (last && last->offset >= indexed_end)
        return wait(now, write, partition, last->offset + 1, may_be_aborted ? std::nullopt : last);
    refuse(write.from, write.correlation_id, partition, last);
    return Status{};
}

std::optional<Status> KeyConditions::skip_to(Now now, Topic& topic, Partition& partition, Offset offset) {
    if (partition.end >= offset) return std::nullopt;
    const auto count = static_cast<std::uint32_t>(std::min(offset - partition.end, kMaxSkippedOffsets));
    const auto hole = appender_.append_own_batch(now, topic, partition, make_hole({}, count, {}), RoomFor::records);
    if (!hole.ok()) return hole.status();
    if (partition.end >= offset) return std::nullopt;
    return Status{ErrorCode::busy, "the partition is skipping to the key's next offset; try again"};
}

Status KeyConditions::wait(Now now, const Write& write, const Partition& partition, Offset end,
                           std::optional<LastRecord> refused_by) {
    if (!responder_.accounts().begin_wait(write.from))
        return {ErrorCode::busy, "too many requests wait; wait for their answers first"};
    waiting_.push_back({write.from, write.correlation_id, partition.id, appender_.append_epoch(partition), end,
                        refused_by, now.monotonic_ms + kKeyWaitMs});
    return {};
}

void KeyConditions::resume(Now now) {
    waiting_.remove_if([&](const Waiting& each) {
        if (!finish(now, each)) return false;
        responder_.accounts().end_wait(each.from);
        return true;
    });
}

bool KeyConditions::finish(Now now, const Waiting& waiting) {
    const auto reject = [&](Status status) {
        responder_.reject(waiting.from, waiting.correlation_id, std::move(status));
        return true;
    };
    Partition* partition = catalogue_.find(waiting.partition);
    if (partition == nullptr) return reject(topic_deleted());
    if (!is_led_here(*partition) || appender_.append_epoch(*partition) != waiting.epoch)
        return reject(leads_no_more(options_));
    const Topic& topic = *catalogue_.find(waiting.partition.topic);
    const Result<KeyIndex*> index = indexes_.advance(now, topic, *partition);
    if (!index.ok()) return reject(index.status());
    if (waiting.refused_by && partition->high_watermark >= waiting.end) {
        refuse(waiting.from, waiting.correlation_id, *partition, waiting.refused_by);
        return true;
    }
    if ((*index)->end() < waiting.end && now.monotonic_ms < waiting.deadline_ms) return false;
    return reject(indexes_.delay_of(topic, *partition));
}

void KeyConditions::refuse(const ConnectionId& from, std::uint64_t correlation_id, Partition& partition,
                           std::optional<LastRecord> last) {
    const std::optional<Offset> present = offset_of_value(last);
    if (!partition.is_replicated()) return responder_.reject(from, correlation_id, failed_condition(present), present);
    replicas_.reject_as_leader(partition, from, correlation_id, failed_condition(present), present);
}

}  // namespace sedge::node
