#include "client/cli/output/output_stream.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <string>
#include <utility>

namespace sedge::cli {
namespace {

// The shell may have just created the file. Without /proc, or a directory that may be read, this does nothing.
void sync_directory_of(int fd) {
    std::error_code error;
    const std::filesystem::path file = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), error);
    const int directory = error ? -1 : open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return;
    fsync(directory);
    close(directory);
}

}  // namespace

OutputStream::OutputStream(int fd) : fd_(fd) {
    struct stat status{};
    if (fstat(fd, &status) != 0) return;
    is_on_disk_ = S_ISREG(status.st_mode) || S_ISBLK(status.st_mode);
    if (S_ISSOCK(status.st_mode)) kind_ = Kind::socket;
    if (isatty(fd) != 0) kind_ = Kind::terminal;
    if (S_ISFIFO(status.st_mode)) kind_ = Kind::pipe;
    int number = 0;
    const bool is_pty_master = kind_ == Kind::terminal && ioctl(fd, TIOCGPTN, &number) == 0;  // would open a new pty
    if ((kind_ != Kind::pipe && kind_ != Kind::terminal) || is_pty_master) return;
    // This fails for another user's pipe or terminal, and without /proc. Writes are then small and follow a poll().
    const int own = open(("/proc/self/fd/" + std::to_string(fd)).c_str(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    owns_fd_ = own >= 0;
    if (owns_fd_) fd_ = own;
}

OutputStream::~OutputStream() {
    if (owns_fd_) close(fd_);
}

std::size_t OutputStream::write_some(std::string_view text) {
    const bool may_block = (kind_ == Kind::terminal || kind_ == Kind::pipe) && !owns_fd_;
    std::size_t done = 0;
    while (done < text.size() && !is_closed_) {
        if (may_block && poll_for(POLLOUT, 0) == 0) break;
        const std::string_view part = text.substr(done, may_block ? PIPE_BUF : text.size());
        const auto written = kind_ == Kind::socket ? send(fd_, part.data(), part.size(), MSG_DONTWAIT)
                                                   : write(fd_, part.data(), part.size());
        if (written >= 0) {
            done += static_cast<std::size_t>(written);
            if (may_block && static_cast<std::size_t>(written) < part.size()) break;  // a signal has come
            continue;
        }
        if (errno == EAGAIN || errno == EINTR) break;
        if (errno != EPIPE && errno != ECONNRESET) error_ = errno;
        is_closed_ = is_reset_ = true;
    }
    has_unsynced_ = has_unsynced_ || (is_on_disk_ && done > 0);
    return done;
}

bool OutputStream::sync() {
    if (!std::exchange(has_unsynced_, false)) return !has_sync_failed_;
    if (fdatasync(fd_) != 0 && errno != EINVAL) {  // EINVAL: this kind of file has no sync
        error_ = errno;
        has_sync_failed_ = is_closed_ = true;
    }
    if (!std::exchange(is_name_synced_, true)) sync_directory_of(fd_);
    return !has_sync_failed_;
}

void OutputStream::wait(int timeout_ms, bool for_space) { poll_for(for_space ? POLLOUT : 0, timeout_ms); }

short OutputStream::poll_for(short events, int timeout_ms) {
    pollfd item{fd_, events, 0};
    if (poll(&item, 1, timeout_ms) <= 0) return 0;
    if ((item.revents & POLLERR) != 0) is_reset_ = true;
    if ((item.revents & (POLLERR | POLLHUP)) != 0) is_closed_ = true;
    return item.revents;
}

std::uint64_t OutputStream::unread_bytes() {
    if (kind_ != Kind::pipe && kind_ != Kind::socket) return 0;
    int bytes = 0;
    if (ioctl(fd_, kind_ == Kind::pipe ? FIONREAD : SIOCOUTQ, &bytes) != 0) return 0;
    // A pipe keeps its bytes when the reader closes it. A socket drops them, and reports an error.
    if (kind_ == Kind::socket) poll_for(0, 0);
    return kind_ == Kind::socket && is_reset_ ? UINT64_MAX : static_cast<std::uint64_t>(bytes);
}

void OutputStream::enlarge(std::size_t bytes) const {
    if (kind_ != Kind::pipe) return;
    const int size = fcntl(fd_, F_GETPIPE_SZ);
    if (size > 0) fcntl(fd_, F_SETPIPE_SZ, size + static_cast<int>(std::min<std::size_t>(bytes, INT_MAX / 4)));
}

}  // namespace sedge::cli
