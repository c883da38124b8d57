#include "node/gateway/mqtt/codec/packet_decoder.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/codec/packet_parser.h"
#include "node/gateway/mqtt/codec/wire_format.h"

namespace sedge::gateway::mqtt {

struct PacketDecoder::Frame {
    std::size_t header_bytes = 0;
    std::size_t body_bytes = 0;

    std::size_t size() const { return header_bytes + body_bytes; }
};

PacketDecoder PacketDecoder::of_server(Version version, std::uint32_t max_packet_bytes) {
    PacketDecoder decoder(max_packet_bytes);
    decoder.version_ = version;
    decoder.sender_ = Sender::server;
    return decoder;
}

PacketDecoder PacketDecoder::of_broker(Version version) {
    PacketDecoder decoder = of_server(version);
    decoder.sender_ = Sender::broker;
    return decoder;
}

// MQTT 3.1 marks every repeated packet as a duplicate, not only a PUBLISH.
std::uint8_t PacketDecoder::first_byte_of(ByteView packet) const {
    const auto byte = std::to_integer<unsigned>(packet[0]);
    const bool ignores_mark = is_version_31_ && static_cast<PacketType>(byte >> 4U) != PacketType::publish;
    return static_cast<std::uint8_t>(ignores_mark ? byte & ~unsigned{kDuplicateFlag} : byte);
}

// Reads the fixed header at the start of a packet.
std::variant<NeedMore, PacketDecoder::Frame, DecodeError> PacketDecoder::measure(ByteView start) const {
    constexpr std::size_t kMaxHeaderBytes = 5;
    if (start.empty()) return NeedMore{};
    if (const auto error = check_first_byte(first_byte_of(start), sender_, version_)) return *error;
    Frame frame{1, 0};
    for (bool has_more = true; has_more; ++frame.header_bytes) {
        if (frame.header_bytes == kMaxHeaderBytes) {
            return DecodeError{Reason::malformed_packet, "the length of a packet has more than four bytes"};
        }
        if (frame.header_bytes == start.size()) return NeedMore{};
        const auto digit = std::to_integer<std::size_t>(start[frame.header_bytes]);
        frame.body_bytes |= (digit & 0x7F) << (7 * (frame.header_bytes - 1));
        has_more = digit >= 0x80;
    }
    if (frame.size() > (version_ ? max_packet_bytes_ : std::min(max_packet_bytes_, kMaxConnectBytes))) {
        return DecodeError{Reason::packet_too_large, "the packet is larger than the maximum packet size"};
    }
    return frame;
}

std::size_t PacketDecoder::announced_bytes() const {
    if (buffered_bytes() == 0) return 0;
    const auto measured = measure(partial_);
    const Frame* frame = std::get_if<Frame>(&measured);
    return frame != nullptr ? frame->size() : 0;
}

Decoded PacketDecoder::next(ByteView& input) {
    if (std::exchange(is_partial_delivered_, false)) partial_ = Buffer();
    if (!partial_.empty()) return continue_partial(input);
    const auto measured = measure(input);
    const Frame* frame = std::get_if<Frame>(&measured);
    if (frame == nullptr || frame->size() > input.size()) return continue_partial(input);
    const ByteView packet = input.first(frame->size());
    input = input.subspan(frame->size());
    return decode(packet, *frame);
}

Decoded PacketDecoder::continue_partial(ByteView& input) {
    while (true) {
        const auto measured = measure(partial_);
        if (const auto* error = std::get_if<DecodeError>(&measured)) return *error;
        const Frame* frame = std::get_if<Frame>(&measured);
        if (frame != nullptr && frame->size() == partial_.size()) {
            is_partial_delivered_ = true;
            return decode(partial_, *frame);
        }
        if (input.empty()) return NeedMore{};
        const std::size_t wanted = frame != nullptr ? frame->size() : partial_.size() + 1;
        const ByteView piece = input.first(std::min(input.size(), wanted - partial_.size()));
        if (const std::size_t size = partial_.size() + piece.size(); size > partial_.capacity()) {
            partial_.reserve(std::min(2 * size, wanted));
        }
        partial_.insert(partial_.end(), piece.begin(), piece.end());
        input = input.subspan(piece.size());
    }
}

Decoded PacketDecoder::decode(ByteView packet, const Frame& frame) {
    Decoded decoded = parse_packet(first_byte_of(packet), packet.subspan(frame.header_bytes), sender_, version_);
    if (const auto* connect = std::get_if<Connect>(std::get_if<Packet>(&decoded)))
        is_version_31_ = connect->is_version_31;
    // Version 3.1.1 allows a longer encoding, and some small clients always use one.
    if (version_ == Version::v5 && frame.header_bytes != 1 + varint_size(frame.body_bytes)) {
        decoded = DecodeError{Reason::malformed_packet, "the length of a packet has more bytes than it needs"};
    }
    return decoded;
}

}  // namespace sedge::gateway::mqtt
