#include "node/core/requests/client_batch.h"

#include <algorithm>
#include <string>

#include "node/core/requests/offset_gaps.h"
#include "schema/batch_assembly.h"

namespace sedge::node {
namespace {

// Kafka's header is 19 bytes shorter than ours, and its brokers allow 12 bytes above the limit.
constexpr std::uint64_t kKafkaAllowanceBytes = 31;
// With this much to spare, a record in Kafka's encoding still fits a batch once it is converted.
constexpr std::size_t kMaxKafkaRecordBytes = limits::kMaxRecordBytes - (64U << 10U);

std::size_t content_bytes(const RecordView& record) {
    std::size_t bytes = record.key.value_or(ByteView{}).size() + record.value.value_or(ByteView{}).size();
    for (const RecordHeader& header : record.headers) bytes += header.name.size() + header.value.size();
    return bytes;
}

Status check_version_2_header(const BatchHeader& header, ByteView bytes, const ProduceRequest& request) {
    if (header.marker != Marker::none)
        return {ErrorCode::bad_request, "only nodes write markers; send end_transaction to end a transaction"};
    if (header.is_transactional && request.acks != Acks::all)
        return {ErrorCode::bad_request, "a transactional batch needs acks=all"};
    if (header.records < header.count) {
        if (!request.at_offset || header.is_transactional)
            return {ErrorCode::bad_request,
                    "a batch with offsets that hold no record needs 'at_offset', and cannot be transactional"};
        if (*request.at_offset > kMaxSkippedTo || *request.at_offset + header.count > kMaxSkippedTo)
            return {ErrorCode::bad_request, "a batch with offsets that hold no record must end at offset " +
                                                std::to_string(kMaxSkippedTo.value) + " at most"};
    }
    const auto extension = read_extension(header, bytes);
    if (!extension.ok()) return extension.status();
    // Compaction and conversions encode the origin again, and it must still fit then.
    const BatchOrigin origin = extension->origin.value_or(BatchOrigin{});
    if (std::max(origin.mesh_id.size(), origin.topic.size()) > limits::kMaxTopicNameBytes)
        return {ErrorCode::corrupt_batch, "the mesh id and the topic of a batch's origin have at most 249 bytes each"};
    return {};
}

Status check_client_records(const BatchHeader& header, ByteView bytes, const Topic& topic, bool needs_keys) {
    std::uint64_t latest_ms = 0;
    bool lacks_key = false;
    std::size_t largest_bytes = 0;
    const auto note = [&](Offset, const RecordView& record) {
        latest_ms = std::max(latest_ms, record.timestamp_ms);
        lacks_key = lacks_key || !record.key;
        if (header.has_kafka_records) largest_bytes = std::max(largest_bytes, content_bytes(record));
        return true;
    };
    if (Status status = for_each_record(bytes, note); !status.ok()) return status;
    // Lookups by time rely on it. Compaction may have removed the newest record of a restored batch.
    if (header.records == header.count ? latest_ms != header.max_timestamp_ms : latest_ms > header.max_timestamp_ms)
        return {ErrorCode::corrupt_batch,
                "max_timestamp_ms must be the highest time of the batch's records, " + std::to_string(latest_ms)};
    if (largest_bytes > kMaxKafkaRecordBytes)
        return {ErrorCode::record_too_large,
                "a record in Kafka's encoding can hold at most " + std::to_string(kMaxKafkaRecordBytes) + " bytes"};
    return needs_keys && lacks_key ? needs_key(topic) : Status{};
}

}  // namespace

Result<BatchHeader> check_client_batch(ByteView bytes, const Topic& topic, const ProduceRequest& request) {
    auto header = check_batch(bytes);
    if (!header.ok()) return header;
    if (header->is_lost) return Status{ErrorCode::corrupt_batch, "the batch has unknown flags"};
    if (header->size_bytes != bytes.size())
        return Status{ErrorCode::corrupt_batch, "bytes follow the batch; a request has one batch"};
    const TopicConfig& config = topic.description.config;
    if (header->size_bytes > config.max_batch_bytes + (header->has_kafka_records ? kKafkaAllowanceBytes : 0))
        return too_large_for_topic(topic);
    Status status = header->version == 1 ? Status{} : check_version_2_header(*header, bytes, request);
    if (status.ok()) status = check_client_records(*header, bytes, topic, config.compacts && !request.at_offset);
    if (!status.ok()) return status;
    return header;
}

Buffer with_append_time(BatchHeader header, ByteView batch, std::uint64_t time_ms) {
    const ByteView extension = batch.first(header.body_at()).last(header.extension_bytes);
    header.has_append_time = true;
    header.max_timestamp_ms = time_ms;
    return assemble_batch(header, extension, batch.subspan(header.body_at()));
}

Status too_large_for_topic(const Topic& topic) {
    return {ErrorCode::record_too_large, "topic '" + topic.description.name + "' takes batches of at most " +
                                             std::to_string(topic.description.config.max_batch_bytes) +
                                             " bytes, header included"};
}

Status needs_key(const Topic& topic) {
    return {ErrorCode::invalid_record,
            "topic '" + topic.description.name + "' is compacted, so every record needs a key; nothing was stored"};
}

}  // namespace sedge::node
