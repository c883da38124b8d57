// The two types that MQTT's packets and its stored sessions share.
#pragma once

#include <cstdint>

namespace sedge::mqtt {

enum class QoS : std::uint8_t { at_most_once = 0, at_least_once = 1, exactly_once = 2 };

// Not 0, except in a PUBLISH with QoS 0, which has none.
using PacketId = std::uint16_t;

}  // namespace sedge::mqtt
