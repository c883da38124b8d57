#include "node/io/zmq/zmtp_meter.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "schema/limits.h"

namespace sedge::node {

std::uint64_t ZmtpMeter::on_read(MutableBytes bytes) {
    std::uint64_t finished_bytes = 0;
    while (!bytes.empty()) {
        const auto byte = std::to_integer<std::uint8_t>(bytes.front());
        std::size_t taken = 1;
        switch (expected_) {
            case Expected::greeting: on_greeting(byte); break;
            case Expected::flags: on_flags(byte); break;
            case Expected::size: on_size(byte); break;
            case Expected::body: taken = on_body(bytes); break;
            case Expected::nothing: return finished_bytes;
        }
        bytes = bytes.subspan(taken);
        if (expected_ != Expected::body || body_bytes_read_ != body_bytes_) continue;
        expected_ = Expected::flags;
        if (std::exchange(frame_, Frame::command) == Frame::last_part) finished_bytes += std::exchange(unfinished_bytes_, 0);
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
    expected_ = Expected::size;
    size_bytes_left_ = (byte & kLong) != 0 ? 8 : 1;
    body_bytes_ = body_bytes_read_ = 0;
    if (frame_ == Frame::handshake) {
        if (is_version_2_ && byte != 0) expected_ = Expected::nothing;  // libzmq might take the next frame for the identity
    } else if ((byte & kCommand) == 0) {
        frame_ = (byte & kMore) != 0 ? Frame::part : Frame::last_part;
        unfinished_bytes_ += kFrameCostBytes;
    }
}

void ZmtpMeter::on_size(std::uint8_t byte) {
    body_bytes_ = body_bytes_ << 8 | byte;
    if (--size_bytes_left_ != 0) return;
    const bool is_of_message = frame_ == Frame::part || frame_ == Frame::last_part;
    const std::uint64_t max_bytes = is_of_message ? limits::kMaxFrameBytes : is_version_2_ ? 0 : kMaxCommandBytes;
    expected_ = body_bytes_ <= max_bytes ? Expected::body : Expected::nothing;
}

std::size_t ZmtpMeter::on_body(MutableBytes bytes) {
    // A command begins with the length of its name. libzmq queues SUBSCRIBE and CANCEL like messages, and none of PING, PONG and ERROR.
    constexpr std::byte kLongestName{5};
    bytes = bytes.first(static_cast<std::size_t>(std::min<std::uint64_t>(body_bytes_ - body_bytes_read_, bytes.size())));
    if (frame_ == Frame::handshake)
        hide_identity(bytes);
    else if (frame_ != Frame::command)
        unfinished_bytes_ += bytes.size();
    else if (body_bytes_read_ == 0 && bytes.front() > kLongestName)
        expected_ = Expected::nothing;
    body_bytes_read_ += bytes.size();
    return bytes.size();
}

// The property gets another name, which libzmq does not know.
void ZmtpMeter::hide_identity(MutableBytes bytes) {
    constexpr std::string_view kName = "Identity";
    for (std::byte& byte : bytes) {
        const char letter = std::to_integer<char>(byte);
        if (letter != kName[identity_letters_]) identity_letters_ = 0;
        if (letter != kName[identity_letters_] || ++identity_letters_ < kName.size()) continue;
        byte = std::byte{'_'};
        identity_letters_ = 0;
    }
}

}  // namespace sedge::node
