#include "node/core/requests/fetch/fetch_service.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/base/frames.h"
#include "node/core/log/filtering/batch_filter.h"
#include "node/core/log/recent_cache.h"
#include "node/core/replication/known_end.h"
#include "node/core/requests/fetch/position_check.h"
#include "schema/support/format.h"
#include "schema/support/to_size.h"

namespace sedge::node {
namespace {

// Bounds the memory of the running reads. A client that wants more fetches again.
constexpr std::size_t kMaxDiskReadBytes = 1u << 20;
constexpr std::uint64_t kFollowerCheckMs = 1'000;
// Beyond so many reads without a record, a plain fetch of version 1 gets an error that says where to go on.
constexpr std::uint32_t kMaxEmptyReads = 64;

Status moved_away(const BrokerOptions& options) {
    return {ErrorCode::not_leader, "the partition has moved away from " + node_name(options) + "; try again"};
}

// A response ends where the reader's view of the log does, or before that at the next lost records.
Offset readable_end(const Partition& partition, const PendingFetch& fetch) {
    return std::min(visible_end(partition, fetch.isolation), partition.next_lost(fetch.offset));
}

// What list_offsets reports as the end. The records above the high watermark may never be committed.
Offset listed_end(const Partition& partition, std::optional<Isolation> isolation) {
    return isolation ? visible_end(partition, isolation) : version_1_end(partition);
}

ListOffsetsResponse listing_of(const Partition& partition, Offset offset) {
    offset = std::max(offset, partition.start);
    return {offset, partition.position_at(offset).last_epoch};
}

}  // namespace

FetchService::FetchService(const CoreContext& context, Responder& responder, DiskReads& disk, ReplicaManager& replicas,
                           DamageListener& damage, Authorizer& authorizer, const PartitionDirectory& directory)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      responder_(responder),
      disk_(disk),
      replicas_(replicas),
      damage_(damage),
      authorizer_(authorizer),
      directory_(directory),
      reads_(context.catalogue, disk) {}

// --- Requests ---

void FetchService::on_fetch(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const FetchRequest& request) {
    ++counters_.requests;
    now_ = now;
    const Partition* partition = find_partition(from, correlation_id, request.topic, request.partition);
    if (partition == nullptr) return;
    // A reader that knows no epoch learns it at once, since the log could change during a wait.
    const bool has_news = request.known && request.known->epochs.empty() &&
                          !epochs_to_tell(*request.known, request.offset, *partition).empty();
    const std::uint32_t wait_ms = has_news ? 0 : std::min(request.max_wait_ms, limits::kMaxFetchWaitMs);
    const std::size_t max_bytes = std::min<std::size_t>(request.max_bytes, limits::kMaxFetchBytes);
    const std::uint64_t last_ms = now.monotonic_ms + wait_ms;
    const bool is_follower = partition->is_replicated() && !partition->is_leader();
    const std::uint64_t deadline_ms = is_follower ? std::min(last_ms, now.monotonic_ms + kFollowerCheckMs) : last_ms;
    const bool is_filtered = !request.filter.empty() || !request.permitted.empty();
    auto filter = is_filtered ? std::make_shared<const RecordMatcher>(request.filter, request.permitted) : nullptr;
    serve({from,
           correlation_id,
           partition->id,
           request.offset,
           max_bytes,
           request.plain,
           deadline_ms,
           last_ms,
           request.isolation,
           request.as_stored,
           request.offset,
           0,
           wait_ms > 0,
           {},
           std::move(filter),
           request.permitted,
           request.known},
          wait_ms > 0 && !lifecycle_.is_shutting_down());
}

void FetchService::on_list_offsets(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                   ListOffsetsRequest request) {
    Partition* partition = find_partition(from, correlation_id, request.topic, request.partition);
    if (partition == nullptr) return;
    if (request.at == ListOffsetsRequest::At::start)
        return responder_.respond(from, correlation_id, ListOffsetsResponse{partition->start});
    if (Status status = check_end_is_known(options_, *partition, request.any_replica); !status.ok())
        return responder_.reject(from, correlation_id, std::move(status));
    request.topic = {};  // it points into the message
    const Offset former_end = end_before_wait(now, *partition, request.waited_ms);
    auto serve = [this, from, correlation_id, partition, request, former_end] {
        const Offset end = listed_end(*partition, request.isolation);
        if (request.at == ListOffsetsRequest::At::end || partition->start >= end)
            return responder_.respond(from, correlation_id, listing_of(*partition, std::min(end, former_end)));
        queue_read(TimeLookup{from, correlation_id, partition->id, request.timestamp_ms, request.isolation});
    };
    if (!partition->is_leader()) return serve();
    replicas_.read_as_leader(now, *partition, {from, correlation_id, std::move(serve), request.any_replica});
}

// Where the log ended when this node began to lead it, if that was during the wait; otherwise the highest offset.
Offset FetchService::end_before_wait(Now now, const Partition& partition, std::uint64_t waited_ms) const {
    const bool is_elected = partition.is_leader();
    const std::uint64_t since_ms = is_elected ? partition.role->leader().since_ms() : lifecycle_.started_ms();
    const bool has_written =
        partition.lineage.last_epoch() == (is_elected ? partition.role->epoch() : lifecycle_.epoch());
    return has_written && now.monotonic_ms - since_ms < waited_ms ? partition.lineage.steps().back().first
                                                                  : Offset{UINT64_MAX};
}

Partition* FetchService::find_partition(const ConnectionId& from, std::uint64_t correlation_id,
                                        std::string_view topic_name, PartitionIndex index) {
    Topic* topic = catalogue_.find(topic_name);
    if (topic == nullptr) {
        responder_.reject(from, correlation_id, no_topic(topic_name));
        return nullptr;
    }
    Partition* partition = topic->partition(index);
    if (partition == nullptr)
        responder_.reject(from, correlation_id, no_partition(topic->description.name, topic->partitions.size()));
    return partition;
}

Partition* FetchService::check_range(const PendingFetch& fetch) {
    Partition* partition = catalogue_.find(fetch.partition);
    if (partition == nullptr) {
        reject(fetch, topic_deleted());
        return nullptr;
    }
    if (partition->is_elsewhere) {
        reject(fetch, moved_away(options_));
        return nullptr;
    }
    if (names_other_topic(fetch.known, *partition)) {
        responder_.respond(fetch.from, fetch.correlation_id, describe_log(fetch, *partition));
    } else if (const auto next = rewound_position(fetch.known, *partition)) {
        reject_by_log(fetch, *partition, log_changed(fetch.offset, *next), *next);
    } else if (const auto lost_end = partition->lost_until(fetch.offset);
               lost_end && fetch.offset < visible_end(*partition, fetch.isolation)) {
        reject(fetch, lost_records(fetch.offset, *lost_end), lost_end);
    } else if (fetch.offset < partition->start || fetch.offset > partition->end) {
        reject_by_log(fetch, *partition,
                      {ErrorCode::offset_out_of_range,
                       formatted("offset {} is not in the partition: it begins at {} and ends at {}",
                                 fetch.offset.value, partition->start.value, partition->end.value)},
                      partition->start);
    } else {
        return partition;
    }
    return nullptr;
}

// A follower, or a leader that has been replaced, may just lack the records.
void FetchService::reject_by_log(const PendingFetch& fetch, Partition& partition, Status status, Offset next_offset) {
    if (!partition.is_replicated()) return reject(fetch, status, next_offset);
    if (!partition.is_leader()) return reject(fetch, leads_no_more(options_));
    replicas_.reject_as_leader(partition, fetch.from, fetch.correlation_id, std::move(status), next_offset);
}

bool FetchService::is_still_allowed(const PendingFetch& fetch) {
    const Topic* topic = authorizer_.is_restricted(fetch.from) ? catalogue_.find(fetch.partition.topic) : nullptr;
    if (topic == nullptr) return true;
    const Status status = authorizer_.recheck_read(fetch.from, "fetch", topic->description.name, fetch.permitted);
    if (!status.ok()) reject(fetch, status);
    return status.ok();
}

void FetchService::serve(PendingFetch fetch, bool may_wait) {
    Partition* partition = check_range(fetch);
    if (partition == nullptr) return;
    if (fetch.offset >= visible_end(*partition, fetch.isolation)) {
        if (!may_wait) {
            respond(fetch, *partition, {});
            return;
        }
        if (!responder_.accounts().begin_wait(fetch.from))
            return reject(fetch, {ErrorCode::busy, "too many fetches wait; wait for their answers first"});
        fetch.empty_reads = 0;
        fetch.place = {};
        return waiters_.add(*partition, std::move(fetch));
    }
    const std::size_t allowance = responder_.accounts().allowance(fetch.from);
    if (allowance == 0) return await_capacity(fetch);
    fetch.max_bytes = std::min(fetch.max_bytes, fetch.plain ? SIZE_MAX : allowance);
    auto presentation = presenter_.present_kept(now_, fetch, *partition);
    if (!presentation) {
        auto batches = read_cache(fetch, *partition, allowance);
        if (batches.empty()) return queue_read(std::move(fetch));
        presentation = presenter_.present(now_, fetch, *partition, std::move(batches));
    }
    if (!respond(fetch, *partition, std::move(*presentation))) serve(std::move(fetch), may_wait);
}

// Beyond the budget of a loop iteration, the read pool does the filtering.
std::vector<SharedBytes> FetchService::read_cache(const PendingFetch& fetch, const Partition& partition,
                                                  std::size_t allowance) {
    if (fetch.filter && filtered_bytes_ >= BatchFilter::kMaxWorkBytes) return {};
    const std::size_t max_bytes = std::min(fetch.max_bytes, allowance);
    const std::size_t read_bytes = fetch.filter && max_bytes > 1 ? kMaxDiskReadBytes : max_bytes;
    auto batches = RecentCache::read(partition, fetch.offset, readable_end(partition, fetch), read_bytes);
    const bool sees_aborted = fetch.isolation == Isolation::uncommitted;
    if (batches.empty() || !(sees_aborted || empty_aborted_batches(partition, fetch.offset, batches))) return {};
    if (!fetch.filter) return batches;
    BatchFilter filter(*fetch.filter, fetch.offset, std::min(max_bytes, kMaxDiskReadBytes));
    filter.add(batches);
    filtered_bytes_ += filter.work_bytes();
    return filter.take();
}

void FetchService::await_capacity(const PendingFetch& fetch) {
    const auto then = [this, waiting = fetch](Now, ResponseQueue::Place place, bool has_capacity) {
        PendingFetch resumed = waiting;
        resumed.place = place;
        on_capacity(std::move(resumed), has_capacity);
    };
    if (lifecycle_.is_shutting_down() ||
        !responder_.queue().add(now_, fetch.from, fetch.place, fetch.last_deadline_ms, then))
        reject(fetch, unread_answers());
}

void FetchService::on_capacity(PendingFetch fetch, bool has_capacity) {
    Partition* partition = is_still_allowed(fetch) ? check_range(fetch) : nullptr;
    if (partition == nullptr) return;
    if (has_capacity) return serve(std::move(fetch), false);
    // A consumer asks again after a response without records, whereas it gives up after many errors.
    const bool is_blameless = fetch.is_long_poll && !responder_.accounts().is_at_own_limit(fetch.from);
    if (is_blameless && fetch.offset == fetch.asked_offset) {
        respond(fetch, *partition, {});
    } else {
        reject(fetch, unread_answers());
    }
}

bool FetchService::respond(PendingFetch& fetch, const Partition& partition, Presentation presentation) {
    const Offset next = presentation.next.value_or(fetch.offset);
    // A plain response of version 1 cannot say where to go on, except by its last record.
    if (presentation.status.ok() && !fetch.isolation && presentation.records.empty() && next > fetch.offset) {
        fetch.offset = next;
        if (++fetch.empty_reads <= kMaxEmptyReads) return false;
        presentation.status = no_records_at(fetch.asked_offset, next);
    }
    if (!presentation.status.ok()) {
        reject(fetch, presentation.status, presentation.next);
        return true;
    }
    FetchResponse response = describe_log(fetch, partition);
    if (fetch.known && can_check(fetch.known, partition))
        response.epochs = epochs_to_tell(*fetch.known, fetch.asked_offset, partition);
    if (fetch.plain) {
        if (fetch.isolation) response.next_offset = next;
        counters_.bytes += presentation.stored_bytes;
        response.records = std::move(presentation.records);
        responder_.respond(fetch.from, fetch.correlation_id, std::move(response));
        return true;
    }
    for (const SharedBytes& each : presentation.frames) counters_.bytes += each.size();
    Send send = Responder::encode(fetch.from, fetch.correlation_id, std::move(response));
    send.body = join_frames(std::move(presentation.frames), kMaxBodyFrames);
    responder_.deliver(std::move(send));
    return true;
}

// --- Fetches that wait for records ---

void FetchService::on_high_watermark(Now now, Partition& partition) {
    if (partition.waiting_count == 0) return;
    now_ = now;
    for (PendingFetch& fetch : waiters_.take(partition)) {
        responder_.accounts().end_wait(fetch.from);
        const bool may_wait = fetch.last_deadline_ms > now.monotonic_ms && !lifecycle_.is_shutting_down();
        serve(std::move(fetch), may_wait);
    }
}

void FetchService::on_tick(Now now) {
    now_ = now;
    presenter_.on_tick(now);
    for (PendingFetch& fetch : waiters_.take_expired(now.monotonic_ms, catalogue_)) {
        responder_.accounts().end_wait(fetch.from);
        const bool may_wait = fetch.last_deadline_ms > now.monotonic_ms;
        const Partition* partition = catalogue_.find(fetch.partition);
        if (may_wait && partition != nullptr && directory_.has_lost_leader(now, *partition)) {
            reject(fetch, {ErrorCode::not_leader, node_name(options_) + " does not hear the partition's leader"});
            continue;
        }
        fetch.deadline_ms = std::min(fetch.last_deadline_ms, now.monotonic_ms + kFollowerCheckMs);
        serve(std::move(fetch), may_wait);
    }
}

void FetchService::begin_shutdown() {
    responder_.queue().end_all(now_);
    for (PendingFetch& fetch : waiters_.take_expired(UINT64_MAX, catalogue_)) {
        responder_.accounts().end_wait(fetch.from);
        serve(std::move(fetch), false);
    }
}

void FetchService::on_revoked(const std::set<Principal>& principals) {
    for (PendingFetch& fetch : waiters_.take_of(principals, catalogue_)) {
        responder_.accounts().end_wait(fetch.from);
        if (is_still_allowed(fetch)) serve(std::move(fetch), true);
    }
}

void FetchService::on_topic_deleted(Topic& topic) {
    for (const auto& partition : topic.partitions) {
        for (const PendingFetch& fetch : waiters_.take(*partition)) {
            responder_.accounts().end_wait(fetch.from);
            reject(fetch, topic_deleted());
        }
    }
}

void FetchService::on_purged(Partition& partition) {
    for (PendingFetch& fetch : waiters_.take(partition)) {
        responder_.accounts().end_wait(fetch.from);
        serve(std::move(fetch), false);
    }
}

// --- Reads from the disk ---

void FetchService::queue_read(Read read) {
    const auto admit = [this](const auto& request) {
        if (lifecycle_.is_shutting_down())
            reject(request, stopping(options_));
        else if (!responder_.accounts().begin_wait(request.from))
            reject(request, {ErrorCode::busy, "too many reads wait for the disk; try again"});
        else
            return true;
        return false;
    };
    if (!std::visit(admit, read)) return;
    queued_.push_back(std::move(read));
    start_queued_reads();
}

void FetchService::start_queued_reads() {
    const auto start_or_end = [this](auto& request) {
        if (!start(request)) responder_.accounts().end_wait(request.from);
    };
    while (!queued_.empty() && running_.size() < options_.max_cold_reads) {
        Read read = std::move(queued_.front());
        queued_.pop_front();
        std::visit(start_or_end, read);
    }
}

bool FetchService::start(PendingFetch& fetch) {
    const Partition* partition = is_still_allowed(fetch) ? check_range(fetch) : nullptr;
    if (partition == nullptr) return false;
    const std::size_t allowance = responder_.accounts().allowance(fetch.from);
    if (allowance == 0) {
        await_capacity(fetch);
        return false;
    }
    const std::size_t max_bytes = std::min({fetch.max_bytes, allowance, kMaxDiskReadBytes});
    const ReadRecords read{0,  fetch.partition, fetch.offset, readable_end(*partition, fetch), max_bytes,
                           {}, fetch.filter};
    // The partition may have got a new log while the fetch was queued.
    if (read.end <= read.offset) {
        reject(fetch, moved_away(options_));
        return false;
    }
    const std::uint64_t read_id = reads_.start(read, fetch.isolation.value_or(Isolation::committed), *this);
    // The bytes are reserved now. Otherwise all of a client's pipelined fetches would be admitted at once.
    // A read returns at least one batch, which in some topics is larger than any read.
    const std::size_t batch_bytes =
        std::max<std::size_t>(catalogue_.find(fetch.partition.topic)->description.config.batch_bytes(),
                              std::min<std::size_t>(std::max(partition->largest.bytes, partition->largest.seen_bytes),
                                                    2 * limits::kMaxBatchBytes));
    const std::size_t reserved_bytes = batch_bytes > kMaxDiskReadBytes ? batch_bytes : max_bytes;
    responder_.accounts().on_sent(fetch.from, reserved_bytes);
    running_.emplace(read_id, RunningRead{std::move(fetch), reserved_bytes});
    ++counters_.disk_reads;
    return true;
}

bool FetchService::start(TimeLookup& lookup) {
    const Partition* partition = catalogue_.find(lookup.partition);
    if (partition == nullptr) {
        reject(lookup, topic_deleted());
        return false;
    }
    const Offset end = listed_end(*partition, lookup.isolation);
    const std::uint64_t read_id =
        disk_.start(FindTime{0, lookup.partition, partition->start, end, lookup.timestamp_ms}, *this);
    running_.emplace(read_id, RunningRead{std::move(lookup), 0});
    ++counters_.disk_reads;
    return true;
}

void FetchService::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    const auto done = running_.extract(read_id);
    assert(!done.empty());
    now_ = now;
    const auto settle_and_finish = [&](const auto& request) {
        responder_.accounts().on_taken(request.from, done.mapped().reserved_bytes);
        responder_.accounts().end_wait(request.from);
        finish(now, request, result);
    };
    std::visit(settle_and_finish, done.mapped().read);
    start_queued_reads();
}

void FetchService::finish(Now now, PendingFetch fetch, ReadResult& result) {
    Partition* partition = is_still_allowed(fetch) ? check_range(fetch) : nullptr;
    if (partition == nullptr) return;
    if (result.outcome == ReadResult::Outcome::damaged) {
        if (partition->is_replicated())
            return reject(fetch, replicas_.on_damaged_fetch(now, *partition, std::max(fetch.offset, result.offset)));
        const Offset next = std::max(result.next_offset, fetch.offset + 1);
        damage_.on_damage(now, *partition, fetch.offset, next);
        return reject(fetch, quarantined_records(fetch.offset, next), next);
    }
    if (result.outcome == ReadResult::Outcome::failed || result.batches.empty())
        return reject(fetch, disk_read_failed());
    if (const auto first = read_batch_header(result.batches.front().view()); first.ok())
        partition->largest.on_seen(first->size_bytes);
    if (respond(fetch, *partition, presenter_.present(now, fetch, *partition, std::move(result.batches)))) return;
    const bool may_wait = fetch.last_deadline_ms > now.monotonic_ms && !lifecycle_.is_shutting_down();
    serve(std::move(fetch), may_wait);
}

void FetchService::finish(Now /*now*/, const TimeLookup& lookup, const ReadResult& result) {
    const Partition* partition = catalogue_.find(lookup.partition);
    if (partition == nullptr) return reject(lookup, topic_deleted());
    if (partition->is_elsewhere) return reject(lookup, moved_away(options_));
    if (result.outcome == ReadResult::Outcome::failed) return reject(lookup, disk_read_failed());
    const Offset found = result.outcome == ReadResult::Outcome::damaged ? result.next_offset : result.offset;
    // The record has expired during the read, and the next one that is late enough need not be at the new start.
    if (found < partition->start) return queue_read(lookup);
    responder_.respond(lookup.from, lookup.correlation_id,
                       listing_of(*partition, std::min(found, listed_end(*partition, lookup.isolation))));
}

}  // namespace sedge::node
