#include "node/gateway/mqtt/codec/websocket_frames.h"

#include <algorithm>
#include <utility>

#include "schema/support/to_size.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr unsigned kFinalBit = 0x80, kExtensionBits = 0x70, kMaskedBit = 0x80;
// A length field above kMaxShortPayload announces a length of two or of eight bytes.
constexpr std::size_t kMaxShortPayload = 125, kTwoByteLength = 126, kEightByteLength = 127;
constexpr std::size_t kFrameStartBytes = 2, kMaskBytes = 4;

constexpr std::size_t long_length_bytes(std::size_t length_field) {
    return length_field == kEightByteLength ? 8 : length_field == kTwoByteLength ? 2 : 0;
}

constexpr bool is_control(Opcode opcode) { return opcode >= Opcode::close; }

}  // namespace

void append_frame_header(Buffer& out, Opcode opcode, std::size_t size) {
    const std::size_t field = size <= kMaxShortPayload ? size : size <= UINT16_MAX ? kTwoByteLength : kEightByteLength;
    out.push_back(static_cast<std::byte>(kFinalBit | static_cast<unsigned>(opcode)));
    out.push_back(static_cast<std::byte>(field));
    for (std::size_t left = long_length_bytes(field); left > 0; --left) {
        out.push_back(static_cast<std::byte>(std::uint64_t{size} >> (8 * (left - 1))));
    }
}

void append_frame(Buffer& out, Opcode opcode, ByteView payload) {
    append_frame_header(out, opcode, payload.size());
    out.insert(out.end(), payload.begin(), payload.end());
}

void append_close_frame(Buffer& out, CloseCode code) {
    const auto number = static_cast<unsigned>(code);
    append_frame(out, Opcode::close, std::array{static_cast<std::byte>(number >> 8), static_cast<std::byte>(number)});
}

std::size_t WebSocketReader::wanted_header_bytes() const {
    if (header_bytes_ < kFrameStartBytes) return kFrameStartBytes;
    return kFrameStartBytes + long_length_bytes(header_[1] & 0x7FU) + ((header_[1] & kMaskedBit) != 0 ? kMaskBytes : 0);
}

WebSocketReader::Outcome WebSocketReader::read(MutableBytes input) {
    Outcome outcome;
    std::size_t data_bytes = 0;
    for (std::size_t at = 0; at < input.size() && !outcome.close;) {
        if (header_bytes_ < wanted_header_bytes()) {
            header_[header_bytes_++] = std::to_integer<std::uint8_t>(input[at++]);
            if (header_bytes_ < wanted_header_bytes()) continue;
            begin_frame(outcome);
            if (outcome.close) break;
        }
        const MutableBytes piece = input.subspan(at, std::min(input.size() - at, to_size(remaining_bytes_)));
        const std::uint8_t* const mask = &header_[header_bytes_ - kMaskBytes];
        for (std::byte& each : piece) each ^= std::byte{mask[mask_index_++ % kMaskBytes]};
        if (is_control(opcode())) {
            control_payload_.insert(control_payload_.end(), piece.begin(), piece.end());
        } else {
            for (const std::byte each : piece) input[data_bytes++] = each;
        }
        at += piece.size();
        remaining_bytes_ -= piece.size();
        if (remaining_bytes_ == 0) end_frame(outcome);
    }
    outcome.data = input.first(data_bytes);
    return outcome;
}

void WebSocketReader::begin_frame(Outcome& outcome) {
    const auto require = [&outcome](bool holds, std::string_view problem, CloseCode code = CloseCode::protocol_error) {
        if (holds || outcome.close) return;
        outcome.close = code;
        outcome.problem = problem;
    };
    const std::size_t field = header_[1] & 0x7FU;
    remaining_bytes_ = field <= kMaxShortPayload ? field : 0;
    for (std::size_t i = 0; i < long_length_bytes(field); ++i) {
        remaining_bytes_ = remaining_bytes_ << 8 | header_[kFrameStartBytes + i];
    }
    mask_index_ = 0;
    const bool is_final = (header_[0] & kFinalBit) != 0;
    require((header_[1] & kMaskedBit) != 0, "a client's frame is not masked");
    require((header_[0] & kExtensionBits) == 0, "a frame uses an extension");
    require(remaining_bytes_ >> 63 == 0, "a frame's length is negative");
    require(opcode() != Opcode::text, "MQTT needs binary frames, not text", CloseCode::unsupported_data);
    require(opcode() <= (is_control(opcode()) ? Opcode::pong : Opcode::binary), "a frame's opcode is reserved");
    if (is_control(opcode())) {
        return require(is_final && field <= kMaxShortPayload, "a control frame is fragmented or too long");
    }
    require((opcode() == Opcode::continuation) == is_in_message_, "the fragments of a message are out of order");
    is_in_message_ = !is_final;
}

void WebSocketReader::end_frame(Outcome& outcome) {
    Buffer payload = std::exchange(control_payload_, {});
    if (opcode() == Opcode::ping) outcome.ping = std::move(payload);
    if (opcode() == Opcode::close) outcome.close = CloseCode::normal;
    header_bytes_ = 0;
}

}  // namespace sedge::gateway::mqtt
