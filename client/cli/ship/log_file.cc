#include "client/cli/ship/log_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <zlib.h>

#include <algorithm>

#include "schema/batch/crc32c.h"
#include "schema/util/to_size.h"

namespace sedge::cli::ship {
namespace {

constexpr unsigned kUnpackBytes = 32U << 10;

std::uint64_t file_time_ns(int fd, unsigned which) {
    struct statx facts = {};
    if (::statx(fd, "", AT_EMPTY_PATH, which, &facts) != 0 || (facts.stx_mask & which) == 0) return 0;
    const auto& time = which == STATX_BTIME ? facts.stx_btime : facts.stx_mtime;
    return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

LogFile::LogFile(std::string path, Status& failure)
    : path_(std::move(path)),
      failure_(failure),
      fd_(::open(path_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)),
      is_packed_(path_.ends_with(".gz")),
      stream_(nullptr, gzclose) {
    struct stat facts = {};
    if (!fd_.is_open() || ::fstat(fd_.get(), &facts) != 0) failure_ = file_error("open", path_);
    inode_ = facts.st_ino;
}

std::uint64_t LogFile::disk_bytes() const {
    struct stat facts = {};
    if (::fstat(fd_.get(), &facts) != 0) failure_ = file_error("examine", path_);
    return static_cast<std::uint64_t>(facts.st_size);
}

std::uint64_t LogFile::created_ns() const { return file_time_ns(fd_.get(), STATX_BTIME); }

std::uint64_t LogFile::modified_ns() const { return file_time_ns(fd_.get(), STATX_MTIME); }

std::uint64_t LogFile::size() {
    const std::uint64_t bytes = disk_bytes();
    if (bytes > Mark::kMaxOffset) failure_ = {ErrorCode::invalid_config, path_ + " is larger than 8 TB; rotate it"};
    if (!is_packed_) return bytes;
    if (bytes != measured_packed_bytes_) {
        rest();
        unpack(Mark::kMaxOffset, 0);
        end_ = mark_at(window_at_ + window_.size()).value_or(Mark{});
        measured_packed_bytes_ = failure_.ok() ? bytes : 0;
        rest();
    }
    return end_.offset();
}

std::string LogFile::read(std::uint64_t offset, std::size_t bytes) {
    if (is_packed_) return unpack(offset, bytes);
    std::string text(bytes, '\0');
    std::size_t filled = 0;
    while (filled < bytes) {
        const auto got = ::pread(fd_.get(), text.data() + filled, bytes - filled, static_cast<off_t>(offset + filled));
        if (got < 0) failure_ = file_error("read", path_);
        if (got <= 0) break;
        filled += static_cast<std::size_t>(got);
    }
    text.resize(filled);
    return text;
}

std::string LogFile::unpack(std::uint64_t offset, std::size_t bytes) {
    if (!stream_ || offset < window_at_) {
        rest();
        ::lseek(fd_.get(), 0, SEEK_SET);
        stream_.reset(gzdopen(::dup(fd_.get()), "rb"));
    }
    while (window_at_ + window_.size() < offset + bytes) {
        const std::size_t passed = std::min(to_size(offset - window_at_), window_.size());
        const std::size_t dropped = passed - std::min(passed, Mark::kCheckedBytes);
        window_.erase(0, dropped);
        window_at_ += dropped;
        const std::size_t had = window_.size();
        window_.resize(had + kUnpackBytes);
        const int got = gzread(stream_.get(), window_.data() + had, kUnpackBytes);
        window_.resize(had + static_cast<std::size_t>(std::max(got, 0)));
        if (got < 0) {
            failure_ = {ErrorCode::storage_failed,
                        "cannot unpack " + path_ + "; if it is damaged, move it to another directory"};
            stream_.reset();
        }
        if (got <= 0) break;
    }
    return window_.substr(std::min(to_size(offset - window_at_), window_.size()), bytes);
}

std::optional<Mark> LogFile::mark_at(std::uint64_t offset) {
    if (offset == end_.offset()) return end_;
    const std::size_t bytes = std::min(to_size(offset), Mark::kCheckedBytes);
    const std::string before = read(offset - bytes, bytes);
    if (before.size() < bytes) return std::nullopt;
    return Mark{(offset << Mark::kChecksumBits) | (crc32c(as_bytes(before)) >> (32 - Mark::kChecksumBits))};
}

bool LogFile::begins_like(std::string_view head) {
    const std::string own = read(0, head.size());
    return head.empty() || (!own.empty() && head.starts_with(own));
}

void LogFile::sync() {
    if (::fdatasync(fd_.get()) != 0 && errno != EINVAL && errno != EROFS) failure_ = file_error("sync", path_);
}

void LogFile::rest() {
    stream_.reset();
    std::string().swap(window_);
    window_at_ = 0;
}

}  // namespace sedge::cli::ship
