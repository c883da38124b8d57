#include "node/io/storage/batch_repair.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <new>

#include "node/io/storage/segment/segment_format.h"
#include "schema/record_batch.h"

namespace sedge::node {
namespace {

using RepairOutcome = ReadResult::Outcome;

// The entry header and the batch, as the segment's writer stored them.
Buffer stored_entry(const PartitionId& partition, const BatchHeader& header, ByteView batch, std::uint64_t nonce) {
    const EntryHeader entry{
        EntryType::batch, partition, header.base_offset, batch.size(), payload_crc(EntryType::batch, batch),
        header.count};
    Buffer bytes(kEntryHeaderBytes + batch.size());
    write_entry_header(entry, nonce, bytes);
    std::ranges::copy(batch, bytes.begin() + kEntryHeaderBytes);
    return bytes;
}

std::optional<EntryHeader> entry_header_at(const JournalCatalogue::Location& at, std::uint64_t position) {
    std::array<std::byte, kEntryHeaderBytes> bytes{};
    if (at.file->read_at(position, bytes) != static_cast<std::int64_t>(bytes.size())) return std::nullopt;
    return read_entry_header(bytes, at.segment->nonce);
}

// The batches of a run lie side by side, so the headers before a batch tell its position even if its own is damaged.
std::optional<std::uint64_t> position_in_run(const JournalCatalogue::Location& at, const BatchHeader& batch) {
    std::uint64_t position = at.run.position;
    Offset next = at.run.base;
    while (next < batch.base_offset) {
        const auto entry = entry_header_at(at, position);
        if (!entry || entry->base_offset != next || entry->records == 0) return std::nullopt;
        position += entry->stored_bytes();
        next = next + entry->records;
    }
    const bool fits = next == batch.base_offset && batch.end_offset() <= at.run.end &&
                      position + journal_entry_bytes(batch.size_bytes) <= at.run.position + at.run.bytes;
    return fits ? std::optional(position) : std::nullopt;
}

bool file_holds(const File& file, std::uint64_t position, const Buffer& wanted) {
    Buffer found(wanted.size());
    return file.read_at(position, found) == static_cast<std::int64_t>(found.size()) && found == wanted;
}

bool is_same_file(const File& one, const File& other) {
    struct stat first{};
    struct stat second{};
    return ::fstat(one.descriptor(), &first) == 0 && ::fstat(other.descriptor(), &second) == 0 &&
           first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

RepairOutcome overwrite(const JournalCatalogue::Location& at, std::uint64_t position, const Buffer& entry) {
    const File file = File::open(at.segment->path, O_RDWR);
    if (!file.is_open()) return errno == ENOENT || errno == EACCES ? RepairOutcome::damaged : RepairOutcome::failed;
    // The segment was rewritten since the lookup, so `position` is wrong for this file.
    if (!is_same_file(file, *at.file)) return RepairOutcome::failed;
    int error = file.write_at(position, entry);
    if (error == 0) error = file.sync();
    if (means_full(error)) return RepairOutcome::failed;
    // The check must read the disk, not the page cache.
    const std::uint64_t page_bytes = 64u << 10;  // a multiple of every page size
    const std::uint64_t first_page = position / page_bytes * page_bytes;
    file.drop_cached_pages(first_page, round_up(position + entry.size(), page_bytes) - first_page);
    return error == 0 && file_holds(file, position, entry) ? RepairOutcome::found : RepairOutcome::damaged;
}

RepairOutcome repair_batch(JournalCatalogue& catalogue, const PartitionId& partition, const BatchHeader& header,
                           ByteView batch) {
    const auto locations = catalogue.locate(partition, header.base_offset, header.end_offset(), {1});
    if (locations.failed) return RepairOutcome::failed;
    if (locations.found.empty()) return RepairOutcome::damaged;
    const JournalCatalogue::Location& at = locations.found.front();  // keeps the file from being recycled
    const auto position = position_in_run(at, header);
    if (!position) return RepairOutcome::damaged;
    // An intact entry header has the checksum of the batch header: never write another batch in its place.
    const auto stored = entry_header_at(at, *position);
    if (stored && (stored->partition != partition || stored->payload_bytes != batch.size() ||
                   stored->payload_crc != payload_crc(EntryType::batch, batch)))
        return RepairOutcome::damaged;
    const Buffer entry = stored_entry(partition, header, batch, at.segment->nonce);
    return file_holds(*at.file, *position, entry) ? RepairOutcome::found : overwrite(at, *position, entry);
}

}  // namespace

ReadResult repair_batches(JournalCatalogue& catalogue, const ReadRecords& request) try {
    const ByteView all = request.replacement.view();
    std::size_t done = 0;
    RepairOutcome outcome = RepairOutcome::found;
    while (done < all.size() && outcome == RepairOutcome::found) {
        const auto header = check_appended_batch(all.subspan(done));
        outcome = header.ok()
                      ? repair_batch(catalogue, request.partition, *header, all.subspan(done, header->size_bytes))
                      : RepairOutcome::failed;
        if (outcome == RepairOutcome::found) done += header->size_bytes;
    }
    if (done == 0) return {outcome, {}, request.end, {}};
    return {RepairOutcome::found, {request.replacement.part(0, done)}, {}, {}};
} catch (const std::bad_alloc&) {
    return {RepairOutcome::failed, {}, {}, {}};
}

}  // namespace sedge::node
