#include "node/io/storage/segment_size.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "node/core/base/journal_write.h"
#include "schema/limits.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kDiskParts = 100;
constexpr std::uint64_t kUnitBytes = 1u << 20;
constexpr std::uint64_t kLeastBytes = 16u << 20, kMostBytes = std::min<std::uint64_t>(256u << 20, kLargestSegmentBytes);
static_assert(kLeastBytes / 2 > limits::kMaxBatchBytes + 4 * kJournalPageBytes, "half a segment is a checkpoint's: see SegmentBudget");

}  // namespace

std::uint64_t segment_bytes_for(std::uint64_t disk_bytes) {
    return std::clamp(disk_bytes / kDiskParts / kUnitBytes * kUnitBytes, kLeastBytes, kMostBytes);
}

std::uint64_t segment_bytes_in(const std::string& directory) {
    struct statvfs disk {};
    if (::statvfs(directory.c_str(), &disk) != 0) return kMostBytes;
    return segment_bytes_for(static_cast<std::uint64_t>(disk.f_blocks) * disk.f_frsize);
}

}  // namespace sedge::node
