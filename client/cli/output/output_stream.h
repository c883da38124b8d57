// Writes to a pipe, socket, terminal or file without blocking, and finds out how much its reader has not read yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace sedge::cli {

// Never sets O_NONBLOCK on the given descriptor: other processes share its flags. SIGPIPE must be ignored.
class OutputStream {
  public:
    explicit OutputStream(int fd);
    ~OutputStream();
    OutputStream(const OutputStream&) = delete;
    OutputStream& operator=(const OutputStream&) = delete;

    // Writes as much as fits now, and returns how many bytes that was.
    std::size_t write_some(std::string_view text);
    // Returns when `timeout_ms` have passed, a signal has come or the reader has gone; with `for_space`, also when a
    // write can proceed.
    void wait(int timeout_ms, bool for_space);
    // An upper bound of the written bytes that the reader has not taken. Always 0 for a file or a terminal.
    std::uint64_t unread_bytes();
    // Forces what was written to a file onto its disk. False, with error(), if that has ever failed.
    bool sync();
    // Enlarges a pipe so that `bytes` more fit, as far as the system allows.
    void enlarge(std::size_t bytes) const;

    bool is_pipe() const { return kind_ == Kind::pipe; }
    bool is_socket() const { return kind_ == Kind::socket; }
    // The reader has gone or a write has failed. Nothing is written any more.
    bool is_closed() const { return is_closed_; }
    // errno of a failed write or sync. A reader that has seen enough is no failure.
    int error() const { return error_; }

  private:
    enum class Kind : std::uint8_t { file, pipe, socket, terminal };

    short poll_for(short events, int timeout_ms);

    int fd_;
    Kind kind_ = Kind::file;
    bool owns_fd_ = false;  // fd_ is a second, non-blocking opening of the pipe or terminal
    bool is_closed_ = false;
    bool is_reset_ = false;  // a socket's reader may have left bytes unread, which the kernel no longer counts
    bool is_on_disk_ = false;
    bool has_unsynced_ = false;
    bool is_name_synced_ = false;
    bool has_sync_failed_ = false;  // a later sync would succeed, although the kernel has dropped the data
    int error_ = 0;
};

}  // namespace sedge::cli
