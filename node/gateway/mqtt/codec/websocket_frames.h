// A server's side of WebSocket framing (RFC 6455), as MQTT uses it: binary messages whose boundaries mean nothing, and
// no extensions. It buffers no data frame. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "schema/bytes.h"

namespace sedge::gateway::mqtt {

enum class Opcode : std::uint8_t { continuation = 0, text = 1, binary = 2, close = 8, ping = 9, pong = 10 };

enum class CloseCode : std::uint16_t { normal = 1000, protocol_error = 1002, unsupported_data = 1003 };

void append_frame(Buffer& out, Opcode opcode, ByteView payload);
// The caller sends a payload of that size behind it.
void append_frame_header(Buffer& out, Opcode opcode, std::size_t size);
void append_close_frame(Buffer& out, CloseCode code);

class WebSocketReader {
  public:
    struct Outcome {
        ByteView data{};               // of the binary frames, at the front of the input
        std::optional<Buffer> ping{};  // the payload of the last one, which a pong must repeat
        // The client has closed the connection or broken the protocol; read() must not be called again.
        std::optional<CloseCode> close{};
        std::string_view problem{};  // unless the close is normal
    };

    // Takes all of `input`, and unmasks it in place.
    Outcome read(MutableBytes input);

  private:
    std::size_t wanted_header_bytes() const;
    Opcode opcode() const { return static_cast<Opcode>(header_[0] & 0x0F); }
    void begin_frame(Outcome& outcome);
    void end_frame(Outcome& outcome);

    Buffer control_payload_;
    std::uint64_t remaining_bytes_ = 0;  // of the payload, once the header is whole
    std::array<std::uint8_t, 14> header_{};
    std::uint8_t header_bytes_ = 0;
    std::uint8_t mask_index_ = 0;
    bool is_in_message_ = false;  // a continuation frame is due
};

}  // namespace sedge::gateway::mqtt
