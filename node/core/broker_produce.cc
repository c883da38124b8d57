// Produce: one-record requests, gathered into batches, and batches from clients.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/base/frames.h"
#include "schema/msgpack.h"
#include "schema/partitioner.h"

namespace sedge::node {
namespace {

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

}  // namespace

void Broker::State::on_produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    ++counters.produce_requests;
    Status status = produce(now, from, request, message);
    if (status.ok()) return replicas.on_live_record(now);
    if (std::get<ProduceRequest>(request.body).acks != Acks::none)
        responder.reject(from, request.correlation_id, std::move(status));
    else
        responder.count_error(status.code);
}

Status Broker::State::produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    if (Status status = admit(from); !status.ok()) return status;
    Topic* topic = catalogue.find(produce.topic);
    if (topic == nullptr) return no_topic(produce.topic);
    if (produce.topic == kGroupsTopic) return kept_by_nodes();
    if (produce.partition && topic->partition(*produce.partition) == nullptr) return no_partition(topic->description.name, topic->partitions.size());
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
    if (lifecycle.is_shutting_down()) return stopping(options);
    if (!responder.accounts().may_ask(from)) return unread_answers();
    // The shell stops reading clients at the budget; what it had read already may exceed it by as much again.
    if (writes.unsynced_bytes() > 2 * options.max_unsynced_bytes) return {ErrorCode::busy, "too much waits for the disk; try again"};
    return {};
}

// --- One record ---

PartitionIndex Broker::State::choose_partition(const ConnectionId& from, const ProduceRequest& produce, const Topic& topic) const {
    if (produce.partition) return *produce.partition;
    const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
    if (produce.key) return partition_of_key(*produce.key, partitions);
    // One partition for a whole turn, another for the next: larger batches, and answers that merge. What goes to other nodes makes no turn here.
    const std::uint64_t first = writes.batch_number() + mesh.counters.forwarded / kForwardedToOne;
    const auto has_leader = [&](PartitionIndex index) {
        if (topic.is_local || directory.leads_here(topic, index)) return true;
        // Another node sent it here for the sake of a partition that is led here; it did not say which.
        const auto leader = is_forwarded(from) ? std::nullopt : directory.leader_of(topic, index);
        return leader && *leader != options.node_id && cluster.is_alive(*leader);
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
    if (!writes.segment().is_storable(kBatchHeaderBytes + record_bytes)) return too_large_for_segment(node_name(options));
    const PartitionIndex index = choose_partition(from, produce, topic);
    Partition& partition = *topic.partition(index);
    if (Status status = replicas.admit(now, topic, partition, produce.acks); !status.ok()) return status;
    const Offset offset = partition.end;
    if (Status status = appender.append_record(now, topic, partition, record); !status.ok()) return status;
    answer_produce(now, from, request, topic, partition, offset + 1, {index, offset, durable_copies(topic), 1, false});
    return {};
}

void Broker::State::answer_produce(Now now, const ConnectionId& to, const Request& request, const Topic& topic, Partition& partition,
                                   Offset end, const ProduceResponse& response) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    if (produce.acks == Acks::none) return;
    const bool may_merge = produce.merge_answers && !response.duplicate;
    if (partition.role != nullptr) return replicas.acknowledge(now, partition, to, request.correlation_id, produce.acks, end, response, may_merge);
    writes.acknowledge_when_durable(to, request.correlation_id, topic, response, may_merge);
}

// --- A batch ---

Status Broker::State::produce_batch(Now now, const ConnectionId& from, const Request& request, Topic& topic, InboundMessage& message,
                                    std::size_t frame, std::size_t at) {
    const auto& produce = std::get<ProduceRequest>(request.body);
    const MutableBytes bytes = message.bytes(frame).subspan(at);
    auto header = check_client_batch(bytes, topic);
    if (!header.ok()) return header.status();
    Partition& partition = *topic.partition(*produce.partition);
    if (Status status = replicas.admit(now, topic, partition, produce.acks); !status.ok()) return status;
    if (header->producer_id != ProducerId{}) {
        std::optional<ProducerTable::Batch> original;
        if (Status status = partition.producers.check(*header, original); !status.ok()) {
            if (partition.role == nullptr || produce.acks == Acks::none) return status;
            replicas.reject_as_leader(partition, from, request.correlation_id, std::move(status), std::nullopt);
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
    if (!writes.segment().is_storable(bytes.size())) return too_large_for_segment(node_name(options));
    header = appender.append_client_batch(now, topic, partition, message, frame, at);
    if (!header.ok()) return header.status();
    const Offset offset = header->base_offset;
    answer_produce(now, from, request, topic, partition, header->end_offset(),
                   {partition.id.partition, offset, durable_copies(topic), 1, false});
    return {};
}

}  // namespace sedge::node
