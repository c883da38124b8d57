#include "client/cli/backup/batches.h"

#include <algorithm>

#include "schema/little_endian.h"

namespace sedge::cli::backup {
namespace {

// An upper bound for the record's size in a batch.
std::size_t packed_bytes(const RecordView& record) {
    constexpr std::size_t kRecordOverheadBytes = 24, kHeaderOverheadBytes = 12;
    std::size_t bytes = kRecordOverheadBytes + record.key.value_or(ByteView{}).size();
    for (const RecordHeader& header : record.headers)
        bytes += kHeaderOverheadBytes + header.name.size() + header.value.size();
    return bytes + record.value.value_or(ByteView{}).size();
}

// The record as a batch of its own; empty if there is none.
Buffer record_alone(ByteView batch, Offset offset) {
    BatchBuilder builder;
    const Status status = for_each_record(batch, [&](Offset at, const RecordView& record) {
        if (at == offset) builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        return at < offset;
    });
    return status.ok() && !builder.empty() ? builder.finish() : Buffer();
}

}  // namespace

Result<std::vector<FetchedBatch>> batches_in(const std::vector<SharedBytes>& frames) {
    std::vector<FetchedBatch> batches;
    for (const SharedBytes& frame : frames) {
        for (ByteView rest = frame.view(); !rest.empty();) {
            const auto header = check_appended_batch(rest);
            if (!header.ok()) return header.status();
            batches.push_back({*header, rest.first(header->size_bytes)});
            rest = rest.subspan(header->size_bytes);
        }
    }
    return batches;
}

Result<std::vector<Buffer>> repack(std::span<const Buffer> batches, Offset from, std::size_t max_bytes) {
    Codec codec = Codec::none;
    BatchHeader last;
    for (const Buffer& batch : batches) {
        const auto header = read_batch_header(batch);
        if (!header.ok()) return header.status();
        last = *header;
        if (codec == Codec::none) codec = last.codec;
    }
    std::vector<Buffer> packed;
    BatchBuilder builder(codec);
    Offset base;
    const auto finish = [&] {
        if (!builder.empty()) stamp_batch(packed.emplace_back(builder.finish()), base, last.append_time_ms, last.epoch);
    };
    const auto add = [&](Offset offset, const RecordView& record) {
        if (offset < from) return true;
        if (builder.size_bytes() + packed_bytes(record) > max_bytes || builder.count() == limits::kMaxRecordsPerBatch)
            finish();
        if (builder.empty()) base = offset;
        builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        return true;
    };
    for (const Buffer& batch : batches) {
        if (Status status = for_each_record(batch, add); !status.ok()) return status;
    }
    finish();
    if (std::ranges::any_of(packed, [](const Buffer& batch) { return batch.size() > limits::kMaxBatchBytes; }))
        return Status{ErrorCode::record_too_large, "a record does not fit a batch of its own"};
    return packed;
}

void forget_producer(MutableBytes batch) {
    constexpr std::size_t kProducerIdAt = 40;
    store_le<std::uint64_t>(batch, kProducerIdAt, 0);
    renumber_batch(batch, 0, 0);
}

bool have_same_record(ByteView one, ByteView other, Offset offset) {
    const Buffer record = record_alone(one, offset);
    return !record.empty() && record == record_alone(other, offset);
}

}  // namespace sedge::cli::backup
