#include "client/cli/backup/batches.h"

#include <algorithm>
#include <utility>

#include "schema/batch_assembly.h"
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

// The record as a batch of its own; empty if the offset has none, and nullopt if the batch does not tell.
std::optional<Buffer> record_alone(ByteView batch, Offset offset) {
    const auto header = read_batch_header(batch);
    if (!header.ok() || offset < header->base_offset || offset >= header->end_offset()) return std::nullopt;
    BatchBuilder builder;
    const Status status = for_each_record(batch, [&](Offset at, const RecordView& record) {
        if (at == offset) builder.add(record.timestamp_ms, record.key, record.value, record.headers);
        return at < offset;
    });
    if (!status.ok()) return std::nullopt;
    return builder.empty() ? Buffer() : builder.finish();
}

// Takes records in the order of their offsets, and makes batches that cover every offset from the start on.
class Packer {
  public:
    Packer(Codec codec, const BatchHeader& stamp, Offset start, std::size_t max_bytes)
        : builder_(codec), stamp_(stamp), max_bytes_(max_bytes), base_(start), end_(start) {}

    void add(Offset offset, const RecordView& record) {
        if (builder_.size_bytes() + packed_bytes(record) > max_bytes_) close();
        skip_to(offset);
        builder_.add(record.timestamp_ms, record.key, record.value, record.headers);
        end_ = offset + 1;
    }
    std::vector<Buffer> finish(Offset end) {
        skip_to(end);
        close();
        return std::move(packed_);
    }

  private:
    void skip_to(Offset to) {
        if (to - base_ >= limits::kMaxRecordsPerBatch) close();
        if (!builder_.empty()) builder_.skip(static_cast<std::uint32_t>(to - std::exchange(end_, to)));
        for (; end_ < to; base_ = end_) {
            const auto count = static_cast<std::uint32_t>(std::min<std::uint64_t>(to - end_, UINT32_MAX));
            packed_.push_back(make_hole(end_, count, stamp_.epoch));
            end_ = end_ + count;
        }
    }
    void close() {
        if (builder_.empty()) return;
        stamp_batch(packed_.emplace_back(builder_.finish()), base_, stamp_.append_time_ms, stamp_.epoch);
        base_ = end_;
    }

    BatchBuilder builder_;
    const BatchHeader stamp_;
    const std::size_t max_bytes_;
    Offset base_;  // of the open batch
    Offset end_;
    std::vector<Buffer> packed_;
};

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
    if (batches.empty()) return std::vector<Buffer>();
    Codec codec = Codec::none;
    BatchHeader last;
    for (const Buffer& batch : batches) {
        const auto header = read_batch_header(batch);
        if (!header.ok()) return header.status();
        last = *header;
        if (&batch == &batches.front()) from = std::max(from, last.base_offset);
        if (codec == Codec::none) codec = last.codec;
    }
    // Kafka's own codecs would make the node convert the batches for most readers.
    Packer packer(codec > Codec::lz4 ? Codec::zstd : codec, last, from, max_bytes);
    const auto add = [&](Offset offset, const RecordView& record) {
        if (offset >= from) packer.add(offset, record);
        return true;
    };
    for (const Buffer& batch : batches) {
        if (Status status = for_each_record(batch, add); !status.ok()) return status;
    }
    std::vector<Buffer> packed = packer.finish(std::max(from, last.end_offset()));
    if (std::ranges::any_of(packed, [](const Buffer& batch) { return batch.size() > limits::kMaxBatchBytes; }))
        return Status{ErrorCode::record_too_large, "a record does not fit a batch of its own"};
    return packed;
}

void forget_producer(Buffer& batch) {
    BatchHeader header = *read_batch_header(batch);
    if (header.version == 1) {
        constexpr std::size_t kProducerIdAt = 40;
        store_le<std::uint64_t>(batch, kProducerIdAt, 0);
        return renumber_batch(batch, 0, 0);
    }
    if (header.is_empty) {
        batch = make_hole(header.base_offset, header.count, header.epoch);
        return;
    }
    header.producer_id = {};
    header.producer_epoch = header.base_sequence = 0;
    header.is_transactional = false;
    const ByteView bytes(batch);
    batch = assemble_batch(header, bytes.first(header.body_at()).last(header.extension_bytes),
                           bytes.subspan(header.body_at()));
}

bool agree_at(ByteView one, ByteView other, Offset offset) {
    const std::optional<Buffer> record = record_alone(one, offset);
    return record && record == record_alone(other, offset);
}

}  // namespace sedge::cli::backup
