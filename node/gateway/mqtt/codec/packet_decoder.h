// Splits one direction of an MQTT connection into packets, and checks all that the specifications demand of a single
// packet. Pure.
//
// Checked here: lengths, reserved bits, UTF-8, properties, reason codes, packet ids, topic names (also of a will and a
// response topic), that the sender may send the packet, that CONNECT comes first and only once, that a shared
// subscription does not ask for no_local, and the limits on the number of filters and user properties.
// Left to the caller: topic filters (an invalid one fails alone in version 5), the client id, topic aliases above 0,
// and whether a payload is the UTF-8 that it claims to be.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "node/gateway/mqtt/codec/packets.h"
#include "schema/mqtt/mqtt_limits.h"

namespace sedge::gateway::mqtt {

struct DecodeError {
    Reason reason = Reason::malformed_packet;  // for CONNACK or DISCONNECT
    std::string_view cause{};                  // for a person; a string literal
    std::string_view topic{};                  // the invalid one, if any; valid as long as a Packet's views
};

// The input ended before the end of a packet.
struct NeedMore {};

using Decoded = std::variant<NeedMore, Packet, DecodeError>;

// Between packets a decoder holds no heap memory.
class PacketDecoder {
  public:
    // Decodes what a client sends. A larger packet is rejected as soon as its length is known.
    explicit PacketDecoder(std::uint32_t max_packet_bytes = kDefaultMaxPacketBytes)
        : max_packet_bytes_(max_packet_bytes) {}
    // Decodes what a server sends.
    static PacketDecoder of_server(Version version, std::uint32_t max_packet_bytes = kMaxPacketBytes);

    static PacketDecoder of_broker(Version version);

    // Removes the bytes of at most one packet from the front of `input`.
    //  - Packet: its views are valid until the next call, and no longer than `input`'s bytes.
    //  - NeedMore: `input` is now empty; the decoder has copied the start of a packet, if there was one.
    //    Call next() until it returns this: only then is the copy of the previous packet released.
    //  - DecodeError: the connection must be closed, and next() not be called again.
    Decoded next(ByteView& input);

    // Known as soon as CONNECT has named it, even if the rest of CONNECT is malformed. After the error
    // unsupported_protocol_version it is 3.1.1, whose CONNACK every client understands. If it is unknown, the peer
    // does not speak MQTT and gets no response.
    std::optional<Version> version() const { return version_; }
    // The size of the incomplete packet that the decoder holds. It grows with the bytes that arrive, not with the
    // length that the packet announces.
    std::size_t buffered_bytes() const { return is_partial_delivered_ ? 0 : partial_.size(); }
    // The whole size of that packet; 0 if there is none, or its length has yet to arrive.
    std::size_t announced_bytes() const;

  private:
    struct Frame;

    std::uint8_t first_byte_of(ByteView packet) const;
    std::variant<NeedMore, Frame, DecodeError> measure(ByteView start) const;
    Decoded continue_partial(ByteView& input);
    Decoded decode(ByteView packet, const Frame& frame);

    Buffer partial_;
    std::uint32_t max_packet_bytes_;
    std::optional<Version> version_;
    Sender sender_ = Sender::client;
    bool is_partial_delivered_ = false;
    bool is_version_31_ = false;
};

}  // namespace sedge::gateway::mqtt
