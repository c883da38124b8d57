// Parses whole packets, for PacketDecoder. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "node/gateway/mqtt/codec/packet_decoder.h"

namespace sedge::gateway::mqtt {

// `version` is unknown until a client's CONNECT, and then set by parse_packet().
std::optional<DecodeError> check_first_byte(std::uint8_t first_byte, Sender sender, std::optional<Version> version);

// Requires a first byte that has passed the check. Never returns NeedMore.
Decoded parse_packet(std::uint8_t first_byte, ByteView body, Sender sender, std::optional<Version>& version);

}  // namespace sedge::gateway::mqtt
