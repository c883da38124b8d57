#include "node/io/storage/segment_writer.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "schema/record_batch.h"

namespace sedge::node {
namespace {

// A run of small groups gets an arena: one LMDB value of zeros, in whose pages the groups are then written directly, each with the header of a
// value of its own. Recovery and reads look at those headers only and see no difference. What is small, two in a row:
// - Up to here a write past the page cache is faster, and it wants pages that are on the disk already. Of more, the disk takes longer than a
//   copy does.
constexpr std::uint64_t kDirectBytes = 16u << 10;
// - Below this, if the file's blocks were never written: a sync of blocks that are written for the first time takes two to four times as long,
//   and the arena pays that once for all its groups. Larger groups would write too much twice; a batch of at most 64 KB that is nearly full is one.
constexpr std::uint64_t kSmallBelowBytes = 56u << 10;
constexpr std::uint64_t kArenaBytes = 256u << 10;
constexpr std::uint64_t kArenaGroups = 16;  // at least, of the size of the first: so what does not fit at its end is a small part of it

// What a commit writes beside its value: a leaf and a branch of the tree, the same of the free list, and the meta page.
constexpr std::uint64_t kTreePagesPerCommit = 5;

// The most pages that a small group takes.
constexpr std::uint64_t arena_group_pages(std::uint64_t page_bytes) {
    return (kLmdbPageHeaderBytes + kSmallBelowBytes + page_bytes - 1) / page_bytes;
}

Status failed(const char* what, int code) { return {ErrorCode::storage_failed, std::string(what) + ": " + mdb_strerror(code)}; }

std::uint32_t records_of(const JournalEntry& entry) {
    if (entry.type != EntryType::batch) return 0;
    const auto batch = parse_batch_header(entry.payload.view());
    return batch.ok() ? batch->count : 0;
}

void append_entry(MutableBytes value, std::uint64_t& at, const JournalEntry& entry, std::uint64_t nonce) {
    const ByteView payload = entry.payload.view();
    const EntryHeader header{entry.type, entry.partition, entry.base_offset, payload.size(), payload_crc(entry.type, payload),
                             records_of(entry)};
    write_entry_header(header, nonce, value.subspan(at));
    if (!payload.empty()) std::memcpy(value.data() + at + kEntryHeaderBytes, payload.data(), payload.size());
    const std::uint64_t padding = header.stored_bytes() - kEntryHeaderBytes - payload.size();
    std::memset(value.data() + at + kEntryHeaderBytes + payload.size(), 0, padding);
    at += header.stored_bytes();
}

// The bytes of a value: its header, its entries, and zeros up to the end of `out`. `value_at`: where it lies in the file.
void write_value(const ValueHeader& header, std::span<const JournalWrite> writes, std::uint64_t value_at, MutableBytes out,
                 SegmentWriter::Commit& done) {
    std::uint64_t at = kValueHeaderBytes;
    for (const JournalWrite& write : writes) {
        for (const JournalEntry& entry : write.entries) {
            const std::uint64_t entry_at = at;
            append_entry(out, at, entry, header.segment_nonce);
            if (entry.type == EntryType::batch)
                done.batches.push_back({entry.partition, value_at + entry_at, at - entry_at, entry.payload});
            else if (entry.type == EntryType::log_made)
                done.logs_begun.push_back(entry.partition);
        }
    }
    std::memset(out.data() + at, 0, out.size() - at);
    write_value_header(header, out);
    done.value_bytes += header.size_bytes;
}

}  // namespace

// In memory, so that a full disk does not matter.
Result<Buffer> empty_lmdb_pages(std::uint64_t map_bytes) {
    const File memory(::memfd_create("sedge-empty", MFD_CLOEXEC));
    const std::string path = "/proc/self/fd/" + std::to_string(memory.descriptor());
    MDB_env* env = nullptr;
    int code = mdb_env_create(&env);
    if (code == 0) code = mdb_env_set_mapsize(env, map_bytes);
    if (code == 0) code = mdb_env_open(env, path.c_str(), kLmdbFlags, 0640);
    if (env != nullptr) mdb_env_close(env);
    Buffer pages(kLmdbMetaPages * lmdb_page_bytes());
    if (code == 0 && memory.read_at(0, pages) != static_cast<std::int64_t>(pages.size())) code = EIO;
    if (code != 0) return failed("cannot make an LMDB file", code);
    return pages;
}

Result<std::unique_ptr<SegmentWriter>> SegmentWriter::open(const std::string& path, std::uint64_t id, std::uint64_t nonce,
                                                           std::uint64_t file_bytes, Blocks blocks, std::uint64_t owner) {
    auto lmdb = LmdbFile::open(path, file_bytes);
    if (!lmdb.ok()) return lmdb.status();
    const int descriptor = (*lmdb)->descriptor();
    std::unique_ptr<SegmentWriter> writer(new SegmentWriter(std::move(*lmdb), id, nonce, file_bytes, blocks));
    writer->owner_ = owner;
    writer->disk_.emplace(descriptor, file_bytes);
    writer->pages_.emplace(path, descriptor, writer->page_bytes_, arena_group_pages(writer->page_bytes_) * writer->page_bytes_);
    return writer;
}

SegmentWriter::SegmentWriter(std::unique_ptr<LmdbFile> lmdb, std::uint64_t id, std::uint64_t nonce, std::uint64_t file_bytes, Blocks blocks)
    : lmdb_(std::move(lmdb)), id_(id), nonce_(nonce), file_bytes_(file_bytes), blocks_(blocks), page_bytes_(lmdb_page_bytes()) {}

Status SegmentWriter::commit(std::uint64_t sequence, std::uint64_t durable_to, bool sync_follows, std::span<const JournalWrite> writes,
                             Commit& done) {
    ValueHeader header{nonce_, id_, sequence, kValueHeaderBytes, 0, durable_to, owner_};
    for (const JournalWrite& write : writes) {
        header.size_bytes += stored_bytes(write);
        header.entry_count += static_cast<std::uint32_t>(write.entries.size());
    }
    const std::uint64_t small_below_bytes = blocks_ == Blocks::written ? kDirectBytes : kSmallBelowBytes;
    const bool is_small = std::max(header.size_bytes, std::exchange(last_value_bytes_, header.size_bytes)) < small_below_bytes;
    return is_small ? commit_in_arena(header, sync_follows, writes, done) : commit_as_value(header, sync_follows, writes, done);
}

template <class Fill>
Status SegmentWriter::append_value(std::uint64_t sequence, std::uint64_t size_bytes, std::uint64_t& value_at, Fill&& fill) {
    const auto value = lmdb_->append(sequence, size_bytes);
    if (!value.ok()) return value.status();
    value_at = value->position;
    if (value_at + value->bytes.size() > file_bytes_) return failed("cannot append a commit", MDB_MAP_FULL);  // syncs cover no more
    fill(value->bytes);
    return lmdb_->commit();
}

Status SegmentWriter::commit_as_value(const ValueHeader& header, bool sync_follows, std::span<const JournalWrite> writes, Commit& done) {
    // A value of a page at least never lies inside a tree page.
    const std::uint64_t reserved = std::max<std::uint64_t>(header.size_bytes, page_bytes_ - kLmdbPageHeaderBytes);
    done.written_bytes += round_up(kLmdbPageHeaderBytes + reserved, page_bytes_) + kTreePagesPerCommit * page_bytes_;
    std::uint64_t value_at = 0;
    Status status = append_value(header.sequence, reserved, value_at, [&](MutableBytes out) { write_value(header, writes, value_at, out, done); });
    if (!status.ok()) return status;
    wrote(value_at, value_at + reserved, sync_follows);
    return {};
}

// LMDB's own pages do not count: nobody needs them on the disk.
void SegmentWriter::wrote(std::uint64_t begin, std::uint64_t end, bool write_out) {
    unsynced_.begin = unsynced_.end == 0 ? begin : std::min(unsynced_.begin, begin);
    unsynced_.end = std::max(unsynced_.end, end);
    if (write_out) disk_->prepare(begin, end);  // it is on its way while the next one is copied
}

Status SegmentWriter::commit_in_arena(const ValueHeader& header, bool sync_follows, std::span<const JournalWrite> writes, Commit& done) {
    const std::uint64_t pages = (kLmdbPageHeaderBytes + header.size_bytes + page_bytes_ - 1) / page_bytes_;
    if (arena_at_ + pages * page_bytes_ > arena_end_)
        if (Status status = open_arena(header.sequence, std::max(kArenaBytes, kArenaGroups * pages * page_bytes_), done); !status.ok())
            return status;
    // As on an overflow page, the value begins behind room for LMDB's page header.
    const MutableBytes bytes = pages_->buffer(pages * page_bytes_);
    std::memset(bytes.data(), 0, kLmdbPageHeaderBytes);
    write_value(header, writes, arena_at_ + kLmdbPageHeaderBytes, bytes.subspan(kLmdbPageHeaderBytes), done);
    // Whoever does not wait for the disk is better off in the page cache, and so is what lies there already.
    const bool is_synced = arena_sequence_ <= header.durable_to;
    const bool is_direct = sync_follows && is_synced && bytes.size() <= kDirectBytes;
    if (const int error = pages_->write(arena_at_, bytes.size(), is_direct))
        return {ErrorCode::storage_failed, std::string("cannot write a commit: ") + std::strerror(error)};
    wrote(arena_at_, arena_at_ + bytes.size(), sync_follows && !is_direct);
    arena_at_ += bytes.size();
    done.written_bytes += bytes.size();
    return {};
}

// The key is the sequence of the first value inside; the value that follows the arena in LMDB has a higher one.
Status SegmentWriter::open_arena(std::uint64_t sequence, std::uint64_t size_bytes, Commit& done) {
    std::uint64_t value_at = 0;
    const Status status = append_value(sequence, size_bytes - kLmdbPageHeaderBytes, value_at,
                                       [](MutableBytes out) { std::memset(out.data(), 0, out.size()); });
    if (!status.ok()) return status;
    const std::uint64_t first_page = value_at - kLmdbPageHeaderBytes;
    arena_at_ = first_page + page_bytes_;  // the first page keeps LMDB's header
    arena_end_ = first_page + size_bytes;
    arena_sequence_ = sequence;
    wrote(arena_at_, arena_end_, false);
    done.written_bytes += size_bytes + kTreePagesPerCommit * page_bytes_;
    return {};
}

SegmentWriter::Extent SegmentWriter::take_unsynced() {
    const Extent written = std::exchange(unsynced_, {});
    if (written.end <= told_to_ + kSyncedBeyondMetaBytes) return written;
    // A scan after a crash looks so far and no further. So now and then LMDB's own pages are synced with the rest.
    told_to_ = written.end;
    return {0, file_bytes_};
}

Status SegmentWriter::sync(const Extent& committed) {
    if (const int error = disk_->sync(committed.begin, committed.end))
        return {ErrorCode::storage_failed, std::string("cannot sync the journal: ") + std::strerror(error)};
    return {};
}

}  // namespace sedge::node
