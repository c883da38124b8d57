#include "node/io/storage/segment/segment_copy.h"

#include <fcntl.h>

#include <algorithm>
#include <cstring>

#include "node/io/storage/batch_run_reader.h"
#include "schema/record_batch.h"

namespace sedge::node {
namespace {

// A value is written when it has so many bytes. A commit of live traffic may have to wait for the sync of one, so it is small.
constexpr std::size_t kCopiedValueBytes = 256u << 10;
constexpr std::size_t kCopiedRunsAtOnce = 1024;

}  // namespace

SegmentCopy::SegmentCopy(std::uint64_t id, std::uint64_t first_sequence, std::uint64_t owner, Pause pause, std::uint64_t nonce)
    : pause_(std::move(pause)),
      owner_(owner),
      record_{id, nonce, SegmentState::sealed, first_sequence, first_sequence - 1, 0} {
    begin_value();
}

SegmentCopy::Outcome SegmentCopy::begin(const std::string& path, std::uint64_t expected_bytes, DiskSpace::Claim claim) {
    return builder_.begin(path, expected_bytes, std::move(claim)) ? Outcome::good : Outcome::failed;
}

SegmentCopy::Outcome SegmentCopy::add(const JournalCatalogue::Living& source) {
    const auto file = std::make_shared<const File>(File::open(source.segment->path, O_RDONLY));
    if (!file->is_open()) return Outcome::failed;
    for (const JournalCatalogue::Records& living : source.records)
        if (const Outcome outcome = add_partition(source, file, living); outcome != Outcome::good) return outcome;
    return Outcome::good;
}

SegmentCopy::Outcome SegmentCopy::add_partition(const JournalCatalogue::Living& source, const std::shared_ptr<const File>& file,
                                                const JournalCatalogue::Records& living) {
    const Offset end = living.end;
    Offset next = living.below;
    while (next < end) {
        const auto runs = source.index->runs_from(*file, living.partition, next, {kCopiedRunsAtOnce});
        if (runs.outcome == SegmentIndex::Outcome::failed) return file->disk_answers() ? Outcome::damaged : Outcome::failed;
        if (runs.runs.empty() || runs.runs.front().base >= end) return Outcome::damaged;
        for (BatchRun run : runs.runs) {
            if (run.base >= end) break;
            run.end = std::min(run.end, end);
            BatchRunReader reader(static_cast<std::size_t>(run.bytes));
            reader.begin({source.segment, file, run}, living.partition);
            while (const auto batch = reader.next(next)) {
                if (batch->base > next) return Outcome::damaged;
                if (const Outcome outcome = add_batch(living.partition, batch->bytes); outcome != Outcome::good) return outcome;
                next = batch->end;
            }
            if (reader.has_failed()) return Outcome::failed;
            if (next < run.end) return Outcome::damaged;
        }
    }
    return Outcome::good;
}

void SegmentCopy::begin_value() {
    value_.assign(kValueHeaderBytes, std::byte{0});
    gathered_.clear();
}

SegmentCopy::Outcome SegmentCopy::add_batch(const PartitionId& partition, ByteView batch) {
    const BatchHeader header = *parse_batch_header(batch);
    const std::uint32_t crc = payload_crc(EntryType::batch, batch);
    const EntryHeader entry{EntryType::batch, partition, header.base_offset, batch.size(), crc, header.count};
    const std::size_t at = value_.size();
    value_.resize(at + static_cast<std::size_t>(entry.stored_bytes()));
    write_entry_header(entry, record_.nonce, MutableBytes(value_).subspan(at));
    std::memcpy(value_.data() + at + kEntryHeaderBytes, batch.data(), batch.size());
    gathered_.push_back({partition, header, at, min_timestamp_of(batch)});
    return value_.size() < kCopiedValueBytes ? Outcome::good : write_value();
}

SegmentCopy::Outcome SegmentCopy::write_value() {
    // A copy is part of the journal only once all of it is on the disk: so each value may say of itself that it is.
    const std::uint64_t sequence = ++record_.last_sequence;
    write_value_header({record_.nonce, record_.id, sequence, value_.size(), static_cast<std::uint32_t>(gathered_.size()), sequence, owner_}, value_);
    const auto position = builder_.append(sequence, value_);
    if (!position || !builder_.sync()) return Outcome::failed;
    for (const Gathered& each : gathered_)
        built_.add(each.partition, each.header, *position + each.entry_at, journal_entry_bytes(each.header.size_bytes), each.min_timestamp_ms);
    begin_value();
    return pause_() ? Outcome::good : Outcome::stopped;
}

SegmentCopy::Outcome SegmentCopy::finish(const TopicTable& topics) {
    if (!gathered_.empty())
        if (const Outcome outcome = write_value(); outcome != Outcome::good) return outcome;
    index_ = builder_.finish(record_, owner_, built_, topics);
    return index_ ? Outcome::good : Outcome::failed;
}

}  // namespace sedge::node
