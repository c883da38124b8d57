#include "node/io/storage/segment/segment_builder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "node/io/storage/segment/segment_databases.h"

namespace sedge::node {

bool SegmentBuilder::begin(const std::string& path, std::uint64_t expected_bytes, DiskSpace::Claim claim) {
    claim_ = std::move(claim);
    file_ = File::open(path, O_RDWR | O_CREAT | O_TRUNC);
    if (!file_.is_open()) return false;
    auto lmdb = LmdbFile::open(path, expected_bytes);
    if (!lmdb.ok()) return false;
    lmdb_ = std::move(*lmdb);
    return may_grow_by(expected_bytes) &&
           file_.reserve(lmdb_->end_of_pages() + round_up(expected_bytes, lmdb_page_bytes())) == 0;
}

bool SegmentBuilder::may_grow_by(std::uint64_t bytes) {
    constexpr std::uint64_t kMostTreePages = 16;  // that one commit adds
    return claim_.cover(lmdb_->end_of_pages() + bytes + kMostTreePages * lmdb_page_bytes());
}

std::optional<std::uint64_t> SegmentBuilder::append(std::uint64_t sequence, ByteView value) {
    uncommitted_bytes_ += round_up(kLmdbPageHeaderBytes + value.size(), lmdb_page_bytes());
    if (!may_grow_by(uncommitted_bytes_)) return std::nullopt;
    const auto appended = lmdb_->append(sequence, value.size());
    if (!appended.ok()) return std::nullopt;
    const MutableBytes out = appended->bytes;
    std::fill(std::copy(value.begin(), value.end(), out.begin()), out.end(), std::byte{0});
    return appended->position;
}

bool SegmentBuilder::sync() {
    uncommitted_bytes_ = 0;
    return lmdb_->commit().ok() && file_.sync() == 0;
}

std::shared_ptr<const SegmentIndex> SegmentBuilder::finish(SegmentRecord& record, std::uint64_t node_id,
                                                           const SegmentIndexBuilder& index, const TopicTable& topics) {
    const SegmentDatabases databases{record, node_id, index, topics};
    if (!may_grow_by(uncommitted_bytes_ + database_bytes(databases) + index.block_bytes())) return nullptr;
    if (!write_databases(databases, *lmdb_).ok()) return nullptr;
    record.used_bytes = lmdb_->end_of_pages();
    lmdb_.reset();
    const auto file_bytes = static_cast<off_t>(record.used_bytes + index.block_bytes());
    const bool is_stored = index.write(file_, record.used_bytes, record.nonce, true) == 0 &&
                           ::ftruncate(file_.descriptor(), file_bytes) == 0 && file_.sync() == 0;
    claim_ = {};  // the caller renames the file
    return is_stored ? SegmentIndex::open(file_, record.used_bytes, record.nonce) : nullptr;
}

}  // namespace sedge::node
