// An owned file descriptor, and the errors of files.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>
#include <utility>

#include "schema/status.h"

namespace sedge::cli {

// "cannot ACTION PATH: " and the text of errno.
inline Status file_error(std::string_view action, const std::string& path) {
    const std::string cause = std::generic_category().message(errno);
    return {ErrorCode::storage_failed, "cannot " + std::string(action) + " " + path + ": " + cause};
}

class Descriptor {
  public:
    explicit Descriptor(int fd = -1) : fd_(fd) {}
    ~Descriptor() { reset(); }
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;

    int get() const { return fd_; }
    bool is_open() const { return fd_ >= 0; }
    void reset(int fd = -1) {
        if (is_open()) ::close(fd_);
        fd_ = fd;
    }

    // Writes from the start of the file, and leaves its position alone. After false, errno has the cause.
    bool overwrite(std::string_view bytes) const {
        for (std::size_t at = 0; at < bytes.size();) {
            const auto written = ::pwrite(fd_, bytes.data() + at, bytes.size() - at, static_cast<off_t>(at));
            if (written < 0 && errno != EINTR) return false;
            if (written > 0) at += static_cast<std::size_t>(written);
        }
        return true;
    }

  private:
    int fd_;
};

}  // namespace sedge::cli
