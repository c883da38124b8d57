#include "node/io/storage/trusted_time_file.h"

#include <fcntl.h>

#include <array>
#include <charconv>
#include <string_view>
#include <utility>

#include "node/io/os/file.h"

namespace sedge::node {
namespace {

constexpr const char* kTrustedTimeName = "trusted-time";

// The file has milliseconds since 1970 in decimal, and a line feed.
std::uint64_t read_trusted_time(const std::string& path) {
    const File file = File::open(path, O_RDONLY);
    std::array<std::byte, 16> bytes{};
    const std::int64_t size = file.is_open() ? file.read_at(0, bytes) : 0;
    if (size <= 0) return 0;
    const std::string_view text = as_text(ByteView(bytes.data(), static_cast<std::size_t>(size)));
    std::uint64_t wall_ms = 0;
    const char* const end = std::from_chars(text.begin(), text.end(), wall_ms).ptr;
    return std::string_view(end, text.end()) == "\n" ? wall_ms : 0;
}

}  // namespace

TrustedTimeFile::TrustedTimeFile(std::string directory)
    : directory_(std::move(directory)),
      stored_ms_(read_trusted_time(directory_ + "/" + kTrustedTimeName)),
      wall_ms_(stored_ms_) {}

// After a failure, such as a full disk, the former time stays until the next day.
void TrustedTimeFile::store_if_due() {
    const std::uint64_t now_ms = wall_ms_;
    if (now_ms >= stored_ms_ && now_ms - stored_ms_ < kStoreEveryMs) return;
    stored_ms_ = now_ms;
    replace_file(directory_, kTrustedTimeName, as_bytes(std::to_string(now_ms) + "\n"));
}

}  // namespace sedge::node
