#include "node/io/storage/segment_builder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "node/io/storage/segment_databases.h"

namespace sedge::node {

bool SegmentBuilder::begin(const std::string& path, std::uint64_t expected_bytes) {
    file_ = File::open(path, O_RDWR | O_CREAT | O_TRUNC);
    if (!file_.is_open()) return false;
    auto lmdb = LmdbFile::open(path, expected_bytes);
    if (!lmdb.ok()) return false;
    lmdb_ = std::move(*lmdb);
    return file_.reserve(lmdb_->end_of_pages() + round_up(expected_bytes, lmdb_page_bytes())) == 0;
}

std::optional<std::uint64_t> SegmentBuilder::append(std::uint64_t sequence, ByteView value) {
    const auto appended = lmdb_->append(sequence, value.size());
    if (!appended.ok()) return std::nullopt;
    const MutableBytes out = appended->bytes;
    std::fill(std::copy(value.begin(), value.end(), out.begin()), out.end(), std::byte{0});
    return appended->position;
}

bool SegmentBuilder::sync() { return lmdb_->commit().ok() && file_.sync() == 0; }

std::shared_ptr<const SegmentIndex> SegmentBuilder::finish(SegmentRecord& record, std::uint64_t node_id,
                                                           const SegmentIndexBuilder& index, const TopicTable& topics) {
    if (!write_databases({record, node_id, index, topics}, *lmdb_).ok()) return nullptr;
    record.used_bytes = lmdb_->end_of_pages();
    lmdb_.reset();
    const auto file_bytes = static_cast<off_t>(record.used_bytes + index.block_bytes());
    const bool is_stored = index.write(file_, record.used_bytes, record.nonce, true) == 0 &&
                           ::ftruncate(file_.descriptor(), file_bytes) == 0 && file_.sync() == 0;
    return is_stored ? SegmentIndex::open(file_, record.used_bytes, record.nonce) : nullptr;
}

}  // namespace sedge::node
