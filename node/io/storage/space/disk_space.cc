#include "node/io/storage/space/disk_space.h"

#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "node/io/os/file.h"
#include "node/io/os/segment_size.h"

namespace sedge::node {
namespace {

// A claim grows by this much more than it must, so that a growing file does not measure the directory at each write.
constexpr std::uint64_t kClaimStepBytes = 1U << 20;
constexpr int kMaxMeasureAttempts = 16;

using FileSizes = std::map<std::string, std::uint64_t>;

// Adds the entries below `directory`, each with its length or its blocks, whichever is more. False if one was renamed
// meanwhile, and so may have been missed. Without `with_foreign`, it skips folders that are not the node's.
bool add_sizes(const std::string& directory, bool with_foreign, FileSizes& sizes) {
    constexpr std::uint64_t kStatBlockBytes = 512;
    const std::vector<std::string> names = names_in(directory);
    bool is_complete = true;
    for (const std::string& name : names) {
        if (name == "..") continue;
        const std::string path = directory + "/" + name;
        struct stat about{};
        // A link may lead to the journal on another disk.
        if (::stat(path.c_str(), &about) != 0) {
            is_complete = is_complete && (errno != ENOENT || ::lstat(path.c_str(), &about) == 0);
        } else if (!S_ISDIR(about.st_mode) || name == ".") {
            sizes[path] = std::max(static_cast<std::uint64_t>(about.st_size),
                                   static_cast<std::uint64_t>(about.st_blocks) * kStatBlockBytes);
        } else if (name == "journal" || name == "cut-off" ||
                   (with_foreign && ::lstat(path.c_str(), &about) == 0 && S_ISDIR(about.st_mode))) {
            is_complete = add_sizes(path, with_foreign, sizes) && is_complete;
        }
    }
    return is_complete && names == names_in(directory);
}

std::uint64_t sum_of(const FileSizes& sizes) {
    std::uint64_t sum = 0;
    for (const auto& [path, bytes] : sizes) sum += bytes;
    return sum;
}

}  // namespace

struct DiskSpace::State {
    std::string directory;
    std::uint64_t budget_bytes = 0;
    std::uint64_t headroom_bytes = 0;
    std::atomic<std::uint64_t> used_bytes = 0;
    std::atomic<bool> is_over = false;
    std::mutex mutex;
    FileSizes claims;

    std::int64_t limit_bytes(Use use) const {
        const std::uint64_t kept = use == Use::segment ? headroom_bytes : use == Use::cut_off ? headroom_bytes / 2 : 0;
        return static_cast<std::int64_t>(budget_bytes) -
               static_cast<std::int64_t>(unclaimed_bytes(budget_bytes) + kept);
    }

    // The files' sizes, raised to their claims. The caller holds the mutex.
    std::optional<FileSizes> measure() {
        FileSizes sizes;
        for (int attempts = 1; !add_sizes(directory, budget_bytes != 0, sizes); ++attempts) {
            if (attempts == kMaxMeasureAttempts) return std::nullopt;
            sizes.clear();
        }
        used_bytes = sum_of(sizes);
        if (static_cast<std::int64_t>(used_bytes) <= limit_bytes(Use::cut_off)) is_over = false;
        for (const auto& [path, bytes] : claims) sizes[path] = std::max(sizes[path], bytes);
        return sizes;
    }
};

DiskSpace::Claim& DiskSpace::Claim::operator=(Claim&& other) noexcept {
    std::swap(state_, other.state_);
    std::swap(path_, other.path_);
    std::swap(use_, other.use_);
    std::swap(covered_bytes_, other.covered_bytes_);
    return *this;
}

DiskSpace::Claim::~Claim() {
    if (!state_) return;
    const std::lock_guard lock(state_->mutex);
    state_->claims.erase(path_);
}

bool DiskSpace::Claim::cover(std::uint64_t file_bytes) {
    if (!state_ || file_bytes <= covered_bytes_) return true;
    const std::lock_guard lock(state_->mutex);
    auto sizes = state_->measure();
    if (!sizes) return false;
    const std::int64_t left = state_->limit_bytes(use_) - static_cast<std::int64_t>(sum_of(*sizes));
    const std::uint64_t most_bytes = (*sizes)[path_] + static_cast<std::uint64_t>(std::max<std::int64_t>(left, 0));
    if (file_bytes > most_bytes && !(use_ == Use::cleaning && state_->is_over)) return false;
    const std::uint64_t step_bytes = covered_bytes_ == 0 ? 0 : kClaimStepBytes;
    state_->claims[path_] = covered_bytes_ = std::max(file_bytes, std::min(file_bytes + step_bytes, most_bytes));
    return true;
}

DiskSpace::DiskSpace() : state_(std::make_shared<State>()) {}

DiskSpace::DiskSpace(std::string directory, std::uint64_t budget_bytes, std::uint64_t headroom_bytes) : DiskSpace() {
    state_->directory = std::move(directory);
    state_->budget_bytes = budget_bytes;
    state_->headroom_bytes = headroom_bytes;
}

DiskSpace::Claim DiskSpace::claim(std::string path, Use use) const {
    Claim made;
    if (has_budget()) made.state_ = state_;
    made.path_ = std::move(path);
    made.use_ = use;
    return made;
}

bool DiskSpace::has_budget() const { return state_->budget_bytes != 0; }

std::int64_t DiskSpace::left_bytes(Use use) const {
    if (!has_budget()) return INT64_MAX;
    const std::lock_guard lock(state_->mutex);
    const auto sizes = state_->measure();
    if (use == Use::cleaning && state_->is_over) return INT64_MAX;
    return state_->limit_bytes(use) - static_cast<std::int64_t>(sizes ? sum_of(*sizes) : state_->used_bytes.load());
}

void DiskSpace::check_if_over() const {
    state_->is_over = has_budget();
    measure();
}

bool DiskSpace::is_over() const { return state_->is_over; }

void DiskSpace::measure() const {
    if (state_->directory.empty()) return;
    const std::lock_guard lock(state_->mutex);
    state_->measure();
}

std::uint64_t DiskSpace::used_bytes() const { return state_->used_bytes; }

}  // namespace sedge::node
