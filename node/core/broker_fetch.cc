// Fetch: from memory, later when there is something, or from the disk (broker_reads.cc).
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/base/frames.h"
#include "node/core/log/plain_records.h"

namespace sedge::node {

void Broker::State::on_fetch(Now now, const ConnectionId& from, const Request& request) {
    const auto& fetch = std::get<FetchRequest>(request.body);
    ++counters.fetch_requests;
    Topic* topic = catalogue.find(fetch.topic);
    if (topic == nullptr) return responder.reject(from, request.correlation_id, no_topic(fetch.topic));
    if (topic->partition(fetch.partition) == nullptr) return responder.reject(from, request.correlation_id, no_partition(topic->description.name, topic->partitions.size()));
    const std::uint32_t wait_ms = std::min(fetch.max_wait_ms, limits::kMaxFetchWaitMs);
    const std::size_t max_bytes = std::min<std::size_t>(fetch.max_bytes, limits::kMaxFetchBytes);
    serve({from, request.correlation_id, {topic->description.id, fetch.partition}, fetch.offset, max_bytes, fetch.plain,
           now.monotonic_ms + wait_ms},
          wait_ms > 0 && !lifecycle.is_shutting_down());
}

Partition* Broker::State::check_range(const PendingFetch& fetch) {
    Partition* partition = catalogue.find(fetch.partition);
    if (partition == nullptr) {
        responder.reject(fetch.from, fetch.correlation_id, topic_deleted());
        return nullptr;
    }
    if (const auto next = partition->lost_until(fetch.offset); next && fetch.offset < partition->high_watermark) {
        responder.reject(fetch.from, fetch.correlation_id,
               {ErrorCode::damaged, "the records from offset " + std::to_string(fetch.offset.value) + " to " + std::to_string(next->value - 1) +
                                        " are lost: every replica that had them is gone"},
               *next);
        return nullptr;
    }
    if (fetch.offset >= partition->start && fetch.offset <= partition->end) return partition;
    Status status{ErrorCode::offset_out_of_range, "offset " + std::to_string(fetch.offset.value) + " is not in the partition: it begins at " +
                                                      std::to_string(partition->start.value) + " and ends at " +
                                                      std::to_string(partition->end.value)};
    if (partition->role != nullptr && partition->role->leads())
        replicas.reject_as_leader(*partition, fetch.from, fetch.correlation_id, std::move(status), partition->start);
    else if (partition->role != nullptr)
        responder.reject(fetch.from, fetch.correlation_id, {ErrorCode::not_leader, node_name(options) + " does not lead the partition any more; try again"});
    else
        responder.reject(fetch.from, fetch.correlation_id, std::move(status), partition->start);
    return nullptr;
}

void Broker::State::serve(PendingFetch fetch, bool may_wait) {
    Partition* partition = check_range(fetch);
    if (partition == nullptr) return;
    if (fetch.offset >= partition->high_watermark) {
        if (!may_wait) return serve_batches(fetch, *partition, {});
        if (!responder.accounts().begin_wait(fetch.from))
            return responder.reject(fetch.from, fetch.correlation_id, {ErrorCode::busy, "too many fetches wait; wait for their answers first"});
        return waiters.add(*partition, std::move(fetch));
    }
    const std::size_t allowance = responder.accounts().allowance(fetch.from);
    if (allowance == 0)
        return responder.reject(fetch.from, fetch.correlation_id, unread_answers());
    const Offset end = std::min(partition->high_watermark, partition->next_lost(fetch.offset));
    auto batches = RecentCache::read(*partition, fetch.offset, end, std::min(fetch.max_bytes, allowance));
    if (!batches.empty()) return serve_batches(fetch, *partition, std::move(batches));
    start_read(std::move(fetch));
}

void Broker::State::serve_batches(const PendingFetch& fetch, const Partition& partition, std::vector<SharedBytes> batches) {
    if (fetch.plain) return serve_plain(fetch, partition, batches);
    Send send{fetch.from, {}, join_frames(std::move(batches), kMaxBodyFrames), 0};
    encode_response(fetch.correlation_id, FetchResponse{partition.start, partition.end, partition.high_watermark, {}, partition.id.topic}, send.header);
    for (const SharedBytes& each : send.body) counters.fetched_bytes += each.size();
    responder.deliver(std::move(send));
}

void Broker::State::serve_plain(const PendingFetch& fetch, const Partition& partition, const std::vector<SharedBytes>& batches) {
    FetchResponse response{partition.start, partition.end, partition.high_watermark, {}, partition.id.topic};
    const Status status = plain_records.read(batches, fetch.offset, fetch.max_bytes, response.records);
    if (status.code == ErrorCode::busy) return responder.reject(fetch.from, fetch.correlation_id, status);
    if (!status.ok()) return responder.reject(fetch.from, fetch.correlation_id, {ErrorCode::damaged, "these records cannot be read: " + status.message});
    for (const SharedBytes& each : batches) counters.fetched_bytes += each.size();
    responder.respond(fetch.from, fetch.correlation_id, response);
}

void Broker::State::wake_waiters(Now now, Partition& partition) {
    if (partition.waiting_count == 0) return;
    for (PendingFetch& fetch : waiters.take(partition)) {
        responder.accounts().end_wait(fetch.from);
        const bool time_left = fetch.deadline_ms > now.monotonic_ms && !lifecycle.is_shutting_down();
        serve(std::move(fetch), time_left);
    }
}

void Broker::State::on_list_offsets(const ConnectionId& from, const Request& request) {
    const auto& list = std::get<ListOffsetsRequest>(request.body);
    Topic* topic = catalogue.find(list.topic);
    if (topic == nullptr) return responder.reject(from, request.correlation_id, no_topic(list.topic));
    const Partition* partition = topic->partition(list.partition);
    if (partition == nullptr) return responder.reject(from, request.correlation_id, no_partition(topic->description.name, topic->partitions.size()));
    if (list.at == ListOffsetsRequest::At::start) return responder.respond(from, request.correlation_id, ListOffsetsResponse{partition->start});
    if (partition->role != nullptr && partition->role->leader && !partition->role->leader->replicas.knows_committed())
        return responder.reject(from, request.correlation_id, {ErrorCode::not_leader, node_name(options) + " has just taken over and does not know yet what is committed; try again"});
    // The end is what consumers can reach: what is not stored yet may never be.
    if (list.at == ListOffsetsRequest::At::end || partition->start >= partition->high_watermark)
        return responder.respond(from, request.correlation_id, ListOffsetsResponse{partition->high_watermark});
    start_read(TimeLookup{from, request.correlation_id, partition->id, list.timestamp_ms});
}

}  // namespace sedge::node
