#include "client/cli/input/line_reader.h"

#include <unistd.h>

#include <cerrno>

namespace sedge::cli {
namespace {

constexpr std::size_t kReadBytes = 256u << 10;

}  // namespace

bool LineReader::fill() {
    buffer_.resize(kReadBytes);
    const auto got = read(fd_, buffer_.data(), kReadBytes);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) return true;
    if (got < 0) error_ = errno;
    if (got > 0)
        append(std::string_view(buffer_).substr(0, static_cast<std::size_t>(got)));
    else
        finish(got == 0);
    return got > 0 && !is_utf16();
}

}  // namespace sedge::cli
