// Produce: one-record requests, gathered into batches, and batches from clients.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/base/frames.h"
#include "schema/msgpack.h"
#include "schema/partitioner.h"

namespace sedge::node {
namespace {

// What a request costs while it waits for the disk, beside its record.
constexpr std::size_t kRequestOverheadBytes = 64;
// Records without a key that go to other nodes: so many before the next partition has its turn.
constexpr std::uint64_t kForwardedToOne = 64;

// The request's headers as the decoder checked them: a map of strings to bytes.
void read_headers(ByteView bytes, std::vector<RecordHeader>& out) {
    out.clear();
    MsgpackReader reader(bytes);
    const std::uint32_t size = reader.map().value_or(0);
    for (std::uint32_t i = 0; i < size; ++i) {
        const auto name = reader.str();
        if (name && reader.nil()) continue;  // a nil header is left out
        const auto value = name ? reader.blob() : std::nullopt;
        if (!value) return;
        out.push_back({*name, *value});
    }
}

Status too_large(const Topic& topic) {
    return {ErrorCode::record_too_large, "topic '" + topic.description.name + "' takes batches of at most " +
                                             std::to_string(topic.description.config.max_batch_bytes) + " bytes, header included"};
}

Status too_large_for_segment(const std::string& node) {
    return {ErrorCode::record_too_large, "the record or batch is larger than half a log segment of " + node};
}

Status bad_request(const char* what) { return {ErrorCode::bad_request, what}; }

// How many copies of a record are sure to survive once its write is stored.
std::uint32_t durable_copies(const Topic& topic) { return topic.description.config.sync ? 1 : 0; }

// Everything about a batch that does not depend on the state. Every record is read once here, so that no consumer meets a malformed one.
Result<BatchHeader> check_client_batch(ByteView bytes, const Topic& topic) {
    auto header = check_batch(bytes);
    if (!header.ok()) return header;
    if (header->is_lost) return Status{ErrorCode::corrupt_batch, "the batch has unknown flags"};
    if (header->size_bytes != bytes.size()) return Status{ErrorCode::corrupt_batch, "bytes follow the batch; a request has one batch"};
    if (header->size_bytes > topic.description.config.max_batch_bytes) return too_large(topic);
    std::uint64_t latest_ms = 0;
    const auto note_time = [&latest_ms](Offset, const RecordView& record) {
        latest_ms = std::max(latest_ms, record.timestamp_ms);
        return true;
    };
    if (Status status = for_each_record(bytes, note_time); !status.ok()) return status;
    if (latest_ms != header->max_timestamp_ms)  // searches by time rely on it
        return Status{ErrorCode::corrupt_batch, "max_timestamp_ms must be the highest time of the batch's records, " + std::to_string(latest_ms)};
    return header;
}

// The batch that is the rest of a frame from `at` on. Budgets count the batch alone, so it keeps its frame only if it is nearly all of it.
SharedBytes keep_batch(BytePool& pool, InboundMessage& message, std::size_t frame, std::size_t at) {
    constexpr std::size_t kBatchBytesPerOther = 16;
    const ByteView batch = message.bytes(frame).subspan(at);
    if (batch.size() <= BytePool::kLargestBytes) return pool.copy(batch);
    return at * kBatchBytesPerOther <= batch.size() ? message.share(frame).part(at, batch.size()) : SharedBytes::copy_of(batch);
}

}  // namespace

void Broker::State::on_produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    ++counters.produce_requests;
    Status status = produce(now, from, request, message);
    if (status.ok()) return mesh.catch_up.on_live_record(now.monotonic_ms);
    if (std::get<ProduceRequest>(request.body).acks != Acks::none)
        refuse(from, request.correlation_id, std::move(status));
    else
        ++counters.errors[status.code];
}

Status Broker::State::produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    if (Status status = admit(from); !status.ok()) return status;
    Topic* topic = catalogue.find(produce.topic);
    if (topic == nullptr) return no_topic(produce.topic);
    if (produce.topic == kGroupsTopic) return kept_by_nodes();
    if (produce.partition && topic->partition(*produce.partition) == nullptr) return no_partition(*topic);
    const bool body_behind_header = message.bytes(0).size() > request.header_bytes;
    const bool body_in_frame = message.frames() > 1;
    if (message.frames() > kMaxRequestFrames || (body_behind_header && body_in_frame))
        return bad_request("a request has one body: behind the header, or in the second frame");
    const bool has_record = produce.key || produce.value || produce.headers || produce.timestamp_ms;
    if (!body_behind_header && !body_in_frame) {
        if (!produce.value && !produce.key)
            return bad_request("there is no record: send a batch as the body, or key and value in the header");
        return produce_plain(now, from, request, *topic);
    }
    if (has_record) return bad_request("send a batch as the body, or one record in the header, not both");
    if (!produce.partition) return bad_request("a batch needs the field 'partition'");
    if (body_behind_header) return produce_batch(now, from, request, *topic, message, 0, request.header_bytes);
    return produce_batch(now, from, request, *topic, message, 1, 0);
}

Status Broker::State::admit(const ConnectionId& from) const {
    if (shutting_down) return stopping();
    if (!accounts.may_ask(from)) return unread_answers();
    // The shell stops reading clients at the budget; what it had read already may exceed it by as much again.
    if (unsynced_bytes + turn.bytes > 2 * options.max_unsynced_bytes) return {ErrorCode::busy, "too much waits for the disk; try again"};
    return {};
}

// --- One record ---

PartitionIndex Broker::State::choose_partition(const ConnectionId& from, const ProduceRequest& produce, const Topic& topic) const {
    if (produce.partition) return *produce.partition;
    const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
    if (produce.key) return partition_of_key(*produce.key, partitions);
    // One partition for a whole turn, another for the next: larger batches, and answers that merge. What goes to other nodes makes no turn here.
    const std::uint64_t first = turn_number + mesh.counters.forwarded / kForwardedToOne;
    const auto has_leader = [&](PartitionIndex index) {
        if (topic.is_local || leads_here(topic, index)) return true;
        // Another node sent it here for the sake of a partition that is led here; it did not say which.
        const auto leader = is_forwarded(from) ? std::nullopt : leader_of(topic, index);
        return leader && *leader != options.node_id && is_alive(*leader);
    };
    // Placement goes around: each node is the first choice of one among so many in a row.
    const auto tried = std::min<std::uint32_t>(partitions, limits::kMaxNodes);
    for (std::uint32_t i = 0; i < tried; ++i)
        if (const PartitionIndex next{static_cast<std::uint32_t>((first + i) % partitions)}; has_leader(next)) return next;
    return PartitionIndex{static_cast<std::uint32_t>(first % partitions)};
}

Status Broker::State::produce_plain(Now now, const ConnectionId& from, const Request& request, Topic& topic) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    Coalescer::Record record{produce.timestamp_ms.value_or(now.wall_ms), produce.key, produce.value, nullptr};
    if (produce.headers) {
        read_headers(*produce.headers, headers);
        record.headers = &headers;
    }
    const std::size_t record_bytes = Coalescer::size_bytes(record);
    const auto max_batch_bytes = static_cast<std::size_t>(topic.description.config.max_batch_bytes);
    if (kBatchHeaderBytes + record_bytes > max_batch_bytes) return too_large(topic);
    if (!segment.is_storable(kBatchHeaderBytes + record_bytes)) return too_large_for_segment(node_name());
    const PartitionIndex index = choose_partition(from, produce, topic);
    Partition& partition = *topic.partition(index);
    if (Status status = admit_replicated(now, topic, partition, produce.acks); !status.ok()) return status;
    const Offset offset = partition.end;
    if (Status status = gather(now, topic, partition, record); !status.ok()) return status;
    answer_produce(now, from, request, topic, partition, offset + 1, {index, offset, durable_copies(topic), 1, false});
    return {};
}

Status Broker::State::gather(Now now, Topic& topic, Partition& partition, const Coalescer::Record& record, RoomFor purpose) {
    const std::size_t record_bytes = Coalescer::size_bytes(record);
    // As if it began a batch; if it does not, it takes less.
    const std::uint64_t entry_bytes = SegmentBudget::entry_bytes(kBatchHeaderBytes + record_bytes + Coalescer::kMaxDeltaBytes);
    if (Status status = make_room(now, entry_bytes, purpose); !status.ok()) return status;
    const bool joins = coalescer.has_room(partition, record_bytes, static_cast<std::size_t>(topic.description.config.max_batch_bytes));
    if (!joins) close_batch(now, partition);
    turn_entry_bytes += joins ? record_bytes + Coalescer::kMaxDeltaBytes : entry_bytes;
    turn.bytes += record_bytes + kRequestOverheadBytes;
    coalescer.add(topic, partition, record);
    partition.end = partition.end + 1;
    return {};
}

void Broker::State::answer_produce(Now now, const ConnectionId& to, const Request& request, const Topic& topic, Partition& partition,
                                   Offset end, const ProduceResponse& response) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    if (produce.acks == Acks::none) return;
    const bool may_merge = produce.merge_answers && !response.duplicate;
    if (partition.role != nullptr) {
        LeaderRole& leader = *partition.role->leader;
        const bool waits_for_all = produce.acks == Acks::all;
        hold_answer(waits_for_all ? leader.held : leader.held_by_lease,
                    {to, may_merge, request.correlation_id, end, response, now.monotonic_ms, leader.round + 1});
        // A duplicate may be confirmed already.
        if (waits_for_all) return release_held(partition);
        renew_lease(now, partition);
        return release_confirmed(now, partition);
    }
    const bool same_client = !turn.clients.empty() && turn.clients.back() == to;
    if (!same_client) turn.clients.push_back(to);
    const auto client = static_cast<std::uint32_t>(turn.clients.size() - 1);
    if (may_merge && same_client && !turn.answers.empty()) {
        ProduceAnswer& last = turn.answers.back();
        ProduceResponse& so_far = last.response;
        if (last.client == client && last.may_merge && last.topic == &topic && so_far.partition == response.partition &&
            last.correlation_id + so_far.count == request.correlation_id && so_far.offset + so_far.count == response.offset) {
            ++so_far.count;
            ++counters.answers_merged;
            return;
        }
    }
    turn.answers.push_back({client, may_merge, &topic, request.correlation_id, response});
}

// Is nothing committed that the log takes? Too few replicas are in sync; or one is dead or cannot store, and perhaps nobody can put it out.
bool Broker::State::piles_up(Now now, const Partition& partition) const {
    const LeaderReplicas& replicas = partition.role->leader->replicas;
    if (!replicas.enough_in_sync()) return true;
    const auto& isr = replicas.chosen().isr;
    return std::any_of(isr.begin(), isr.end(), [&](const Replica& each) {
        return each.node != options.node_id && (!can_store(each.node) || (mesh.is_cut_off && is_gone(each.node, 0, now)));
    });
}

// May a log with replicas take records now? The route has found that this node leads it.
Status Broker::State::admit_replicated(Now now, const Topic& topic, const Partition& partition, Acks acks) const {
    if (partition.role == nullptr) return {};
    const LeaderReplicas& replicas = partition.role->leader->replicas;
    if (!takes_records(now, *partition.role->leader))
        return {ErrorCode::not_leader, node_name() + " is giving the partition to another node; try again"};
    if (acks == Acks::all && !replicas.enough_in_sync())
        return {ErrorCode::not_enough_replicas, std::to_string(replicas.chosen().isr.size()) + " of " + std::to_string(topic.description.replicas) +
                                                    " replicas are in sync, and min_insync is " +
                                                    std::to_string(topic.description.config.min_insync) + "; nothing was stored"};
    if (mesh.uncommitted_batches >= options.max_uncommitted_batches && piles_up(now, partition))
        return {ErrorCode::not_enough_replicas, "fewer replicas than min_insync answer, and too many records wait for them; nothing was stored"};
    const LeaderRole& leader = *partition.role->leader;
    if (partition.log->undo.size() >= mesh_limits::kMaxUndo || leader.held.size() + leader.held_by_lease.size() >= mesh_limits::kMaxHeldAnswers)
        return {ErrorCode::busy, "too many records wait for the replicas; try again"};
    return {};
}

// --- A batch ---

Status Broker::State::produce_batch(Now now, const ConnectionId& from, const Request& request, Topic& topic, InboundMessage& message,
                                    std::size_t frame, std::size_t at) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    const MutableBytes bytes = message.bytes(frame).subspan(at);
    auto header = check_client_batch(bytes, topic);
    if (!header.ok()) return header.status();
    Partition& partition = *topic.partition(*produce.partition);
    if (Status status = admit_replicated(now, topic, partition, produce.acks); !status.ok()) return status;
    if (header->producer_id != ProducerId{}) {
        std::optional<ProducerTable::Batch> original;
        if (Status status = partition.producers.check(*header, original); !status.ok()) {
            if (partition.role == nullptr || produce.acks == Acks::none) return status;
            refuse_as_leader(partition, from, request.correlation_id, std::move(status), std::nullopt);
            return {};
        }
        if (original) {
            // Answered on the original's condition: with the newest write, which comes after the one that holds it.
            ++counters.duplicates;
            answer_produce(now, from, request, topic, partition, original->base_offset + original->count,
                           {partition.id.partition, original->base_offset, durable_copies(topic), 1, true});
            return {};
        }
    }
    if (!segment.is_storable(bytes.size())) return too_large_for_segment(node_name());
    const std::uint64_t entry_bytes = SegmentBudget::entry_bytes(bytes.size());
    if (Status status = make_room(now, entry_bytes, RoomFor::records); !status.ok()) return status;

    close_batch(now, partition);
    const Offset offset = partition.end;
    mark_running_time_for_append(now);
    stamp_batch(bytes, offset, append_time_ms(now), append_epoch(partition));
    header = read_batch_header(bytes);
    turn_entry_bytes += entry_bytes;
    turn.bytes += bytes.size() + kRequestOverheadBytes;
    append_batch(topic, partition, keep_batch(pool, message, frame, at), *header);
    answer_produce(now, from, request, topic, partition, header->end_offset(),
                   {partition.id.partition, offset, durable_copies(topic), 1, false});
    return {};
}

}  // namespace sedge::node
