// What a connection sends, byte by byte (ZeroMQ RFC 15 and 23).
#pragma once

#include <cstdint>
#include <string>

namespace sedge::zmtp {

inline constexpr int kMore = 1, kLong = 2, kCommand = 4;

inline std::string long_header(std::uint64_t body_bytes, int flags = 0) {
    std::string out(1, static_cast<char>(flags | kLong));
    for (int shift = 56; shift >= 0; shift -= 8) out += static_cast<char>(body_bytes >> shift);
    return out;
}

inline std::string frame(std::size_t body_bytes, int flags = 0) {
    const std::string short_header{static_cast<char>(flags), static_cast<char>(body_bytes)};
    return (body_bytes > UINT8_MAX ? long_header(body_bytes, flags) : short_header) + std::string(body_bytes, 'x');
}

// Revision 1 is version 2.
inline std::string greeting(char revision) { return "\xff" + std::string(8, '\0') + "\x7f" + revision + std::string(revision == 1 ? 1 : 53, '\0'); }

inline std::string greeting_for(const std::string& mechanism) { return greeting(3).replace(12, mechanism.size(), mechanism); }

inline std::string handshake(char revision = 3) { return greeting(revision) + (revision == 1 ? frame(0) : frame(41, kCommand)); }

}  // namespace sedge::zmtp
