// CURVE keys and their text form, Z85 (ZeroMQ RFC 32). The broker's core uses this, so it cannot call libzmq's codec.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sedge {

// A public or a secret Curve25519 key.
using CurveKey = std::array<std::uint8_t, 32>;

inline constexpr std::size_t kZ85KeyLength = 40;

bool is_z85_character(char c);

std::string to_z85(const CurveKey& key);

// Returns nullopt unless `text` is exactly what to_z85() returns for some key.
std::optional<CurveKey> key_from_z85(std::string_view text);

}  // namespace sedge
