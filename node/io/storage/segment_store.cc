#include "node/io/storage/segment_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>

#include "node/io/os/file.h"
#include "node/io/os/log.h"
#include "node/io/os/segment_size.h"
#include "node/io/storage/segment_writer.h"

namespace sedge::node {
namespace {

constexpr const char* kPreparedName = "next.tmp";
constexpr const char* kEmergencyName = "emergency.tmp";
constexpr const char* kReserveName = "reserve.tmp";
constexpr const char* kBallastName = "ballast.tmp";
constexpr std::string_view kSpareSuffix = ".spare";  // its blocks were written once
constexpr std::string_view kBlankSuffix = ".blank";  // its blocks are only reserved
constexpr auto kRetryAfter = std::chrono::seconds(1);

}  // namespace

SegmentStore::SegmentStore(std::string directory, std::uint64_t file_bytes, std::size_t max_spares, std::function<void()> changed, DiskSpace space,
                           std::uint64_t ballast_bytes)
    : directory_(std::move(directory)), file_bytes_(file_bytes), max_spares_(std::max<std::size_t>(max_spares, 1)), changed_(std::move(changed)),
      space_(std::move(space)), ballast_bytes_(ballast_bytes) {}

SegmentStore::~SegmentStore() { stop(); }

std::string SegmentStore::spare_name(std::string_view suffix) {
    // No file has such a name already: the number of the process would not be enough in a container.
    std::string name;
    do {
        name = std::to_string(next_spare_++) + std::string(suffix);
    } while (::access(path_of(name).c_str(), F_OK) == 0);
    return name;
}

void SegmentStore::adopt(const std::vector<std::string>& dead) {
    for (const std::string& name : names_in(directory_)) {
        const bool spare = name.ends_with(kSpareSuffix) || name.ends_with(kBlankSuffix);
        const bool is_kept = name == kPreparedName || name == kEmergencyName || name == kReserveName || (name == kBallastName && ballast_bytes_ != 0);
        if (spare && spares_.size() < max_spares_)
            spares_.push_back(name);
        else if (spare || name.ends_with(".new") || (name.ends_with(".tmp") && !is_kept))
            ::unlink(path_of(name).c_str());
    }
    // A prepared file may be half prepared; but its blocks are ours.
    if (const std::string name = spare_name(kBlankSuffix); std::rename(path_of(kPreparedName).c_str(), path_of(name).c_str()) == 0)
        spares_.insert(spares_.begin(), name);  // the last to be used: one whose blocks were written syncs faster
    for (const std::string& name : dead) retire(name, false);
}

void SegmentStore::prepare_now() {
    prepare(true);
    if (space_.has_budget()) shed_excess();
    space_.check_if_over();
    if (space_.is_over()) is_at_budget_ = disk_full_ = is_last_ = true;
}

// An earlier process may have had a larger budget and larger segments.
void SegmentStore::shed_excess() {
    const File emergency = File::open(path_of(kEmergencyName), O_RDWR);
    if (emergency.size_bytes() > emergency_bytes(file_bytes_) && ::ftruncate(emergency.descriptor(), static_cast<off_t>(emergency_bytes(file_bytes_))) != 0)
        ::unlink(path_of(kEmergencyName).c_str());
    while (!spares_.empty() && space_.left_bytes(DiskSpace::Use::segment) < 0) ::unlink(path_of(take_spare()).c_str());
}

void SegmentStore::start() { thread_ = std::thread([this] { run(); }); }

void SegmentStore::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_all();
    if (thread_.joinable()) thread_.join();
}

void SegmentStore::run() {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        if (prepared_ && has_emergency_files_) {
            wake_.wait(lock, [this] { return !prepared_ || !has_emergency_files_ || stopping_; });
            continue;
        }
        const bool wanted = !prepared_;
        has_freed_ = false;
        lock.unlock();
        std::unique_lock work_lock(work_mutex_);
        const bool made = wanted ? prepare() == 0 : make_emergency_files();
        work_lock.unlock();
        changed_();
        lock.lock();
        if (!made) wake_.wait_for(lock, kRetryAfter, [&] { return stopping_ || has_freed_ || (!wanted && !prepared_); });
    }
}

std::string SegmentStore::take_spare() {
    const std::lock_guard lock(mutex_);
    if (spares_.empty()) return {};
    std::string spare = std::move(spares_.back());
    spares_.pop_back();
    return spare;
}

int SegmentStore::prepare(bool is_first) {
    int error = prepare_from(take_spare(), false);
    const std::string kept = spare_name(kBlankSuffix);
    const bool takes_kept = means_full(error) && std::rename(path_of(kEmergencyName).c_str(), path_of(kept).c_str()) == 0;
    if (takes_kept || (is_first && error == EDQUOT)) error = prepare_from(takes_kept ? kept : take_spare(), is_first);
    if (error != 0 && !means_full(error) && error != last_error_)
        log_warning("segment_refused", {{"directory", directory_}, {"reason", std::strerror(error)}, {"hint", "no records are taken until that is mended"}});
    last_error_ = error;
    const bool is_last_one = error == 0 && (takes_kept || space_.is_over() || (!has_emergency_segment() && !has_room_for_it()));
    const std::lock_guard lock(mutex_);
    has_emergency_files_ = false;  // looked at anew
    is_last_ = is_last_one;
    disk_full_ = error != 0 || is_last_one;  // a disk that refuses for another reason takes no more either
    prepared_ = ready_ = error == 0;         // behind the others: whoever sees it sees them
    return error;
}

int SegmentStore::prepare_from(const std::string& spare, bool is_exempt) {
    const std::string path = path_of(kPreparedName);
    const bool recycled = !spare.empty() && std::rename(path_of(spare).c_str(), path.c_str()) == 0;
    prepared_blocks_ = recycled && spare.ends_with(kSpareSuffix) ? Blocks::written : Blocks::reserved;
    const int error = fill(path, recycled, is_exempt);
    if (error == 0) return 0;
    // The blocks of a recycled file are worth having when the disk is full; but of two that lack some, one gives the other its room.
    const std::lock_guard lock(mutex_);
    if (recycled && means_full(error) && spares_.empty() && std::rename(path.c_str(), path_of(spare).c_str()) == 0)
        spares_.insert(spares_.begin(), spare);
    else
        ::unlink(path.c_str());
    return error;
}

bool SegmentStore::has_emergency_segment() const {
    struct stat kept {};
    return ::stat(path_of(kEmergencyName).c_str(), &kept) == 0 && static_cast<std::uint64_t>(kept.st_size) >= file_bytes_;
}

bool SegmentStore::has_room_for_it() const {
    const std::uint64_t bytes = emergency_bytes(file_bytes_);
    return free_bytes(File::open(directory_, O_RDONLY | O_DIRECTORY)).value_or(0) >= bytes &&
           space_.left_bytes(DiskSpace::Use::segment) >= static_cast<std::int64_t>(bytes);
}

std::uint64_t SegmentStore::missing_bytes() {
    const std::lock_guard work_lock(work_mutex_);
    std::unique_lock lock(mutex_);
    std::vector<std::string> names = spares_;
    lock.unlock();
    names.insert(names.end(), {kPreparedName, kEmergencyName, kReserveName, kBallastName});
    auto wanted = static_cast<std::int64_t>(standby_bytes(file_bytes_) + ballast_bytes_);
    for (const std::string& name : names) wanted -= static_cast<std::int64_t>(File::open(path_of(name), O_RDONLY).size_bytes());
    const std::uint64_t free = free_bytes(File::open(directory_, O_RDONLY | O_DIRECTORY)).value_or(0);
    const std::int64_t left = std::min(space_.left_bytes(DiskSpace::Use::segment), static_cast<std::int64_t>(free));
    return wanted > left ? static_cast<std::uint64_t>(wanted - left) : 0;
}

void SegmentStore::drop_ballast() {
    if (ballast_bytes_ != 0) ::unlink(path_of(kBallastName).c_str());
}

// 0 or an errno value; EDQUOT if the budget refuses.
int SegmentStore::allocate(const File& file, const std::string& path, std::uint64_t bytes) {
    DiskSpace::Claim claim = space_.claim(path, DiskSpace::Use::segment);
    const bool is_covered = claim.cover(bytes);
    const int error = is_covered ? file.reserve(bytes) : EDQUOT;
    if (error != 0) is_at_budget_ = !is_covered;
    return error;
}

int SegmentStore::fill(const std::string& path, bool recycled, bool is_exempt) {
    errno = 0;
    const auto pages = empty_lmdb_pages(file_bytes_);
    if (!pages.ok()) return errno != 0 ? errno : EIO;
    const File file = File::open(path, O_RDWR | O_CREAT | (recycled ? 0 : O_TRUNC));
    if (!file.is_open()) return errno;
    if (file.size_bytes() > file_bytes_ && ::ftruncate(file.descriptor(), static_cast<off_t>(file_bytes_)) != 0) return errno;
    if (const int error = is_exempt ? file.reserve(file_bytes_) : allocate(file, path, file_bytes_)) return error;
    if (const int error = file.write_at(0, *pages)) return error;
    if (::fsync(file.descriptor()) != 0) return errno;
    return sync_directory(directory_);
}

// What is there already stays: it may be all that there is.
bool SegmentStore::make_file(const char* name, std::uint64_t least_bytes, std::uint64_t bytes) {
    const File file = File::open(path_of(name), O_RDWR | O_CREAT);
    if (!file.is_open()) return false;
    const std::uint64_t before = file.size_bytes();
    if (before >= bytes || allocate(file, path_of(name), bytes) == 0) return ::fsync(file.descriptor()) == 0;
    if (before == 0 || ::ftruncate(file.descriptor(), static_cast<off_t>(before)) != 0) ::unlink(path_of(name).c_str());
    return before >= least_bytes;
}

bool SegmentStore::make_emergency_files() {
    std::unique_lock lock(mutex_);
    const bool has_reserve = make_file(kReserveName, kManifestReserveBytes, kManifestReserveBytes);  // which may change places with another file otherwise
    lock.unlock();
    // On a full disk the next dead segment is all the room that there will be.
    if (const std::string spare = is_last_ ? take_spare() : ""; !spare.empty()) std::rename(path_of(spare).c_str(), path_of(kEmergencyName).c_str());
    const bool made = has_reserve && make_file(kEmergencyName, file_bytes_, emergency_bytes(file_bytes_)) && sync_directory(directory_) == 0;
    if (made && ballast_bytes_ != 0) make_file(kBallastName, 0, ballast_bytes_);
    space_.measure();
    lock.lock();
    has_emergency_files_ = made && !space_.is_over();
    disk_full_ = is_last_ = !has_emergency_segment() || space_.is_over();
    return has_emergency_files_;
}

std::optional<Blocks> SegmentStore::take(const std::string& name) {
    const std::lock_guard lock(mutex_);
    // Renamed before anybody may prepare the next one under the old name.
    const std::string from = path_of(kPreparedName);
    if (!prepared_ || std::rename(from.c_str(), path_of(name).c_str()) != 0) return std::nullopt;
    if (const int error = sync_directory(directory_)) {
        errno = error;
        return std::nullopt;
    }
    const Blocks blocks = prepared_blocks_;  // from here on those of the next one
    ready_ = prepared_ = false;
    wake_.notify_all();
    return blocks;
}

void SegmentStore::retire(const std::string& name, bool in_use) {
    const std::lock_guard lock(mutex_);
    // Most of a small one's blocks would have to be made anew. But lone records fill only a third of a file, and will need just those blocks again.
    const std::uint64_t bytes = File::open(path_of(name), O_RDONLY).size_bytes();
    const std::string spare = spare_name(bytes >= file_bytes_ / 2 ? kSpareSuffix : kBlankSuffix);
    const bool is_worth_it = bytes >= file_bytes_ / 4 && (!space_.has_budget() || (bytes <= file_bytes_ && !space_.is_over()));
    const bool is_wanted = !in_use && is_worth_it && spares_.size() + (prepared_ ? 1 : 0) < max_spares_;
    const bool kept = is_wanted && std::rename(path_of(name).c_str(), path_of(spare).c_str()) == 0;
    if (kept)
        spares_.push_back(spare);
    else
        ::unlink(path_of(name).c_str());
    has_freed_ = true;
    wake_.notify_all();
}

int SegmentStore::replace_in_reserve(const std::string& name, ByteView bytes) {
    const std::lock_guard lock(mutex_);
    has_emergency_files_ = false;  // it is made larger again as soon as there is room
    const std::string reserve = path_of(kReserveName), path = path_of(name);
    const File file = File::open(reserve, O_RDWR);
    if (!file.is_open()) return errno == ENOENT ? ENOSPC : errno;
    if (const int error = file.write_at(0, bytes)) return error;
    if (::ftruncate(file.descriptor(), static_cast<off_t>(bytes.size())) != 0 || ::fsync(file.descriptor()) != 0) return errno;
    // Where files cannot change places, the old one's room is lost to whoever else writes.
    if (::renameat2(AT_FDCWD, reserve.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) != 0 && std::rename(reserve.c_str(), path.c_str()) != 0)
        return errno;
    return sync_directory(directory_);
}

}  // namespace sedge::node
