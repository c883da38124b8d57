#include "client/cli/backup/batches.h"

#include <algorithm>
#include <utility>

#include "schema/batch/batch_assembly.h"
#include "schema/batch/batch_cursor.h"
#include "schema/support/little_endian.h"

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

// Adjacent batches whose records can share batches.
struct BatchRun {
    std::span<const Buffer> batches{};
    Offset base{};
    BatchHeader last{};
    Codec codec = Codec::none;   // of the first batch that has one
    BatchExtension extension{};  // of a batch that holds the whole run
};

// The extension of a batch that begins `offsets` later in the same records.
BatchExtension advanced_by(BatchExtension extension, std::uint64_t offsets) {
    if (extension.origin) extension.origin->base_offset = extension.origin->base_offset + offsets;
    return extension;
}

// True if the batch differs from the run only in that it moves the same cursor further, or neither is a copy.
bool continues_run(const BatchRun& run, const BatchHeader& header, const BatchExtension& extension) {
    BatchExtension expected = advanced_by(run.extension, header.base_offset - run.base);
    if (expected.step && extension.step) {
        if (expected.step->to.last_epoch != extension.step->to.last_epoch)
            return false;  // the cursor's past needs each epoch's end
        expected.step->from = expected.step->to;
        expected.step->to = extension.step->to;
    }
    return extension == expected;
}

Result<BatchRun> first_run(std::span<const Buffer> batches) {
    BatchRun run;
    for (const Buffer& batch : batches) {
        const auto header = read_batch_header(batch);
        if (!header.ok()) return header.status();
        const auto extension = read_extension(*header, batch);
        if (!extension.ok()) return extension.status();
        if (run.batches.empty()) {
            run.base = header->base_offset;
            run.extension = *extension;
        } else if (!continues_run(run, *header, *extension)) {
            break;
        }
        if (extension->step) run.extension.step->to = extension->step->to;
        if (run.codec == Codec::none) run.codec = header->codec;
        run.last = *header;
        run.batches = batches.first(run.batches.size() + 1);
    }
    return run;
}

Status repack_run(const BatchRun& run, Offset from, std::size_t max_bytes, std::vector<Buffer>& out) {
    from = std::max(from, run.base);
    // Kafka's own codecs would make the node convert the batches for most readers.
    Packer packer(run.codec > Codec::lz4 ? Codec::zstd : run.codec, run.last, from, max_bytes);
    const auto add = [&](Offset offset, const RecordView& record) {
        if (offset >= from) packer.add(offset, record);
        return true;
    };
    for (const Buffer& batch : run.batches) {
        if (Status status = for_each_record(batch, add); !status.ok()) return status;
    }
    for (Buffer& batch : packer.finish(std::max(from, run.last.end_offset()))) {
        const auto header = read_batch_header(batch);  // fails if the batch is too large, which the caller reports
        if (header.ok() && run.extension != BatchExtension{}) {
            const Buffer extension = encode_extension(advanced_by(run.extension, header->base_offset - run.base));
            batch = assemble_batch(*header, extension, ByteView(batch).subspan(header->body_at()));
        }
        out.push_back(std::move(batch));
    }
    return {};
}

}  // namespace

Result<std::vector<FetchedBatch>> batches_in(const std::vector<SharedBytes>& frames) {
    std::vector<FetchedBatch> batches;
    BatchCursor cursor(frames);
    while (cursor.next()) batches.push_back({cursor.header(), cursor.bytes()});
    if (!cursor.status().ok()) return cursor.status();
    return batches;
}

Result<std::vector<Buffer>> repack(std::span<const Buffer> batches, Offset from, std::size_t max_bytes) {
    std::vector<Buffer> packed;
    while (!batches.empty()) {
        const auto run = first_run(batches);
        if (!run.ok()) return run.status();
        if (Status status = repack_run(*run, from, max_bytes, packed); !status.ok()) return status;
        batches = batches.subspan(run->batches.size());
    }
    if (std::ranges::any_of(packed, [](const Buffer& batch) { return batch.size() > limits::kMaxLoneBatchBytes; }))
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
    if (header.is_empty && header.extension_bytes == 0) {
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

void mark_as_repeated(Buffer& batch) {
    const BatchHeader header = *read_batch_header(batch);
    Result<BatchExtension> extension = read_extension(header, batch);
    if (!extension.ok() || !extension->step || header.is_empty) return;
    extension->is_repeated = true;
    batch = assemble_batch(header, encode_extension(*extension), ByteView(batch).subspan(header.body_at()));
}

bool agree_at(ByteView one, ByteView other, Offset offset) {
    const std::optional<Buffer> record = record_alone(one, offset);
    return record && record == record_alone(other, offset);
}

}  // namespace sedge::cli::backup
