// Kafka's integers: signed, big-endian, of 1 to 8 bytes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schema/bytes.h"

namespace sedge::gateway::kafka {

// Requires that the integer lies within `bytes`.
inline std::int64_t load_be(ByteView bytes, std::size_t at, std::size_t width) {
    std::uint64_t bits = std::to_integer<unsigned>(bytes[at]) < 0x80 ? 0 : UINT64_MAX;
    for (std::size_t i = 0; i < width; ++i) bits = bits << 8U | std::to_integer<std::uint64_t>(bytes[at + i]);
    return static_cast<std::int64_t>(bits);
}

inline void store_be(MutableBytes bytes, std::size_t at, std::size_t width, std::int64_t value) {
    auto bits = static_cast<std::uint64_t>(value);
    for (std::size_t i = width; i-- > 0; bits >>= 8U) bytes[at + i] = static_cast<std::byte>(bits & 0xFFU);
}

inline void append_be(Buffer& out, std::size_t width, std::int64_t value) {
    out.resize(out.size() + width);
    store_be(out, out.size() - width, width, value);
}

}  // namespace sedge::gateway::kafka
