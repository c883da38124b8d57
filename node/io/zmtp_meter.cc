#include "node/io/zmtp_meter.h"

#include <algorithm>
#include <utility>

#include "schema/limits.h"

namespace sedge::node {

std::uint64_t ZmtpMeter::on_read(ByteView bytes) {
    std::uint64_t finished_bytes = 0, read_cost_bytes = kReadCostBytes;
    while (!bytes.empty()) {
        const auto byte = std::to_integer<std::uint8_t>(bytes.front());
        std::size_t taken = 1;
        switch (expected_) {
            case Expected::greeting: on_greeting(byte); break;
            case Expected::flags:
                on_flags(byte);
                unfinished_bytes_ += kFrameCostBytes + std::exchange(read_cost_bytes, 0);
                break;
            case Expected::size: on_size(byte); break;
            case Expected::body:
                taken = static_cast<std::size_t>(std::min<std::uint64_t>(body_bytes_left_, bytes.size()));
                body_bytes_left_ -= taken;
                unfinished_bytes_ += taken;
                break;
            case Expected::nothing: return finished_bytes;
        }
        bytes = bytes.subspan(taken);
        if (expected_ != Expected::body || body_bytes_left_ != 0) continue;
        expected_ = Expected::flags;
        if (!more_follows_) finished_bytes += std::exchange(unfinished_bytes_, 0);
    }
    return finished_bytes;
}

// What has no signature, or revision 0, libzmq would take for ZMTP 1, whose frames look otherwise.
void ZmtpMeter::on_greeting(std::uint8_t byte) {
    constexpr std::size_t kSignatureEndAt = 9, kRevisionAt = 10, kVersion2Bytes = 12, kVersion3Bytes = 64;
    const std::size_t at = greeted_bytes_++;
    if (at == kRevisionAt) is_version_2_ = byte == 1;
    if ((at == 0 && byte != 0xFF) || (at == kSignatureEndAt && (byte & 1) == 0) || (at == kRevisionAt && byte == 0))
        expected_ = Expected::nothing;
    else if (greeted_bytes_ == (is_version_2_ ? kVersion2Bytes : kVersion3Bytes))
        expected_ = Expected::flags;
}

void ZmtpMeter::on_flags(std::uint8_t byte) {
    constexpr std::uint8_t kMore = 1, kLong = 2, kCommand = 4;
    const bool is_command = (byte & kCommand) != 0;
    const bool is_first = std::exchange(is_first_frame_, false);
    more_follows_ = (byte & kMore) != 0 || (is_command && more_follows_);  // a heartbeat within a message does not end it
    max_body_bytes_ = is_command || is_first ? kMaxCommandBytes : limits::kMaxFrameBytes;
    size_bytes_left_ = (byte & kLong) != 0 ? 8 : 1;
    // In ZMTP 2 the identity is one frame, and no command: libzmq would drop that, and take the next frame for it.
    const bool hides_identity = is_first && is_version_2_ && (is_command || more_follows_);
    expected_ = hides_identity ? Expected::nothing : Expected::size;
}

void ZmtpMeter::on_size(std::uint8_t byte) {
    body_bytes_left_ = body_bytes_left_ << 8 | byte;
    if (--size_bytes_left_ == 0) expected_ = body_bytes_left_ <= max_body_bytes_ ? Expected::body : Expected::nothing;
}

}  // namespace sedge::node
