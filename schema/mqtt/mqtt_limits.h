// The limits on MQTT packets. docs/reference/mqtt.md lists them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace sedge::mqtt {

// Whole packets. --mqtt-max-packet may be set from the least to the most.
inline constexpr std::uint32_t kMinPacketBytes = 1024;
inline constexpr std::uint32_t kDefaultMaxPacketBytes = 4U << 20;
inline constexpr std::uint32_t kMaxPacketBytes = 4U << 20;
// A client that has not logged in can make the node hold this much. It fits a will of the largest size.
inline constexpr std::uint32_t kMaxConnectBytes = 128U << 10;

inline constexpr std::size_t kMaxStringBytes = 65'535;
inline constexpr std::size_t kMaxTopicLevels = 200;         // of a name or a filter
inline constexpr std::size_t kMaxFiltersPerPacket = 1'000;  // SUBSCRIBE and UNSUBSCRIBE
inline constexpr std::size_t kMaxUserProperties = 1'000;    // of one packet or will
inline constexpr std::size_t kMaxRules = 256;               // of a file, and as many of the mesh
inline constexpr std::size_t kMaxRuleBytes = 48U << 10;     // all filters and topics of the mesh's rules

}  // namespace sedge::mqtt
