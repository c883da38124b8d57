#include "node/io/os/allocator.h"

#include <malloc.h>

#include <algorithm>
#include <mutex>

namespace sedge::node {
namespace {

// A megabyte that is mapped and unmapped for every message costs more in page faults than in copying.
constexpr int kMmapThresholdBytes = 16 << 20, kMmapThresholdAtStartBytes = 512 << 10, kMmapThresholdOnWishBytes = 128 << 10;
constexpr int kTrimThresholdBytes = 16 << 20;
constexpr int kArenas = 2;
constexpr std::uint64_t kKeptPart = 32;

std::mutex wishes_mutex;
int wishes_for_mapping = 0;  // how many LargeBlocksMapped there are
int most_kept_bytes = kMmapThresholdBytes;
bool is_tuned = false;

// Requires the mutex.
void set_mmap_threshold() {
    if (is_tuned) ::mallopt(M_MMAP_THRESHOLD, wishes_for_mapping > 0 ? kMmapThresholdOnWishBytes : most_kept_bytes);
}

}  // namespace

void tune_allocator() {
    const std::lock_guard lock(wishes_mutex);
    is_tuned = true;
    ::mallopt(M_MMAP_THRESHOLD, kMmapThresholdAtStartBytes);
    ::mallopt(M_TRIM_THRESHOLD, kTrimThresholdBytes);
    ::mallopt(M_ARENA_MAX, kArenas);
}

void keep_large_blocks(std::uint64_t max_memory) {
    const std::lock_guard lock(wishes_mutex);
    most_kept_bytes = static_cast<int>(std::min<std::uint64_t>(max_memory / kKeptPart, kMmapThresholdBytes));
    if (is_tuned) ::mallopt(M_TRIM_THRESHOLD, most_kept_bytes);
    set_mmap_threshold();
}

LargeBlocksMapped::LargeBlocksMapped() {
    const std::lock_guard lock(wishes_mutex);
    ++wishes_for_mapping;
    set_mmap_threshold();
}

LargeBlocksMapped::~LargeBlocksMapped() {
    const std::lock_guard lock(wishes_mutex);
    --wishes_for_mapping;
    set_mmap_threshold();
}

void trim_memory() {
    if (const std::lock_guard lock(wishes_mutex); !is_tuned) return;
    ::malloc_trim(0);
}

}  // namespace sedge::node
