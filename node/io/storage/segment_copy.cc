#include "node/io/storage/segment_copy.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstring>

#include "node/io/storage/batch_run_reader.h"
#include "node/io/storage/segment_writer.h"
#include "schema/record_batch.h"

namespace sedge::node {
namespace {

// A value is written when it has so many bytes. A commit of live traffic may have to wait for the sync of one, so it is small.
constexpr std::size_t kCopiedValueBytes = 256u << 10;
constexpr std::size_t kCopiedRunsAtOnce = 1024;

}  // namespace

SegmentCopy::SegmentCopy(std::uint64_t id, std::uint64_t first_sequence, std::uint64_t owner, Pause pause)
    : pause_(std::move(pause)),
      owner_(owner),
      page_bytes_(lmdb_page_bytes()),
      record_{id, new_segment_nonce(), SegmentState::sealed, first_sequence, first_sequence - 1, 0},
      value_page_(kLmdbMetaPages * page_bytes_) {  // those stay empty
    begin_value();
}

SegmentCopy::Outcome SegmentCopy::begin(const std::string& path, std::uint64_t expected_bytes) {
    file_ = File::open(path, O_RDWR | O_CREAT | O_TRUNC);
    return file_.is_open() && file_.reserve(value_page_ + round_up(expected_bytes, page_bytes_)) == 0 ? Outcome::good : Outcome::failed;
}

SegmentCopy::Outcome SegmentCopy::add(const JournalCatalogue::Living& source) {
    const auto file = std::make_shared<const File>(File::open(source.segment->path, O_RDONLY));
    if (!file->is_open()) return Outcome::failed;
    for (const ReleaseRecords& living : source.records)
        if (const Outcome outcome = add_partition(source, file, living); outcome != Outcome::good) return outcome;
    return Outcome::good;
}

SegmentCopy::Outcome SegmentCopy::add_partition(const JournalCatalogue::Living& source, const std::shared_ptr<const File>& file,
                                                const ReleaseRecords& living) {
    const Offset end = source.index->find(living.partition)->end;
    Offset next = living.below;
    while (next < end) {
        const auto runs = source.index->runs_from(*file, living.partition, next, {kCopiedRunsAtOnce});
        if (runs.outcome == SegmentIndex::Outcome::failed) return file->disk_answers() ? Outcome::damaged : Outcome::failed;
        if (runs.runs.empty()) return Outcome::damaged;
        for (const BatchRun& run : runs.runs) {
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
    value_.assign(kLmdbPageHeaderBytes + kValueHeaderBytes, std::byte{0});
    entries_ = 0;
}

SegmentCopy::Outcome SegmentCopy::add_batch(const PartitionId& partition, ByteView batch) {
    const BatchHeader header = *parse_batch_header(batch);
    const std::uint32_t crc = payload_crc(EntryType::batch, batch);
    const EntryHeader entry{EntryType::batch, partition, header.base_offset, batch.size(), crc, header.count};
    const std::size_t at = value_.size();
    value_.resize(at + static_cast<std::size_t>(entry.stored_bytes()));
    write_entry_header(entry, record_.nonce, MutableBytes(value_).subspan(at));
    std::memcpy(value_.data() + at + kEntryHeaderBytes, batch.data(), batch.size());
    built_.add(partition, header, value_page_ + at, entry.stored_bytes());
    ++entries_;
    return value_.size() < kCopiedValueBytes ? Outcome::good : write_value();
}

SegmentCopy::Outcome SegmentCopy::write_value() {
    // A copy is part of the journal only once all of it is on the disk: so each value may say of itself that it is.
    const std::uint64_t sequence = ++record_.last_sequence;
    const ValueHeader header{record_.nonce, record_.id, sequence, value_.size() - kLmdbPageHeaderBytes, entries_, sequence, owner_};
    write_value_header(header, MutableBytes(value_).subspan(kLmdbPageHeaderBytes));
    value_.resize(round_up(value_.size(), page_bytes_));
    if (file_.write_at(value_page_, value_) != 0 || file_.sync() != 0) return Outcome::failed;
    value_page_ += value_.size();
    begin_value();
    return pause_() ? Outcome::good : Outcome::stopped;
}

SegmentCopy::Outcome SegmentCopy::finish() {
    if (entries_ > 0)
        if (const Outcome outcome = write_value(); outcome != Outcome::good) return outcome;
    record_.used_bytes = value_page_;
    if (built_.write(file_, value_page_, record_.nonce) != 0) return Outcome::failed;
    if (::ftruncate(file_.descriptor(), static_cast<off_t>(value_page_ + built_.block_bytes())) != 0 || file_.sync() != 0) return Outcome::failed;
    index_ = SegmentIndex::open(file_, record_.used_bytes, record_.nonce);
    return index_ ? Outcome::good : Outcome::failed;
}

}  // namespace sedge::node
