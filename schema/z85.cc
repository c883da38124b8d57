#include "schema/z85.h"

#include <limits>

namespace sedge {
namespace {

constexpr std::string_view kZ85Digits =
    "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

// Four bytes, read as a big-endian number, are five digits in base 85.
constexpr std::size_t kZ85GroupBytes = 4;
constexpr std::size_t kZ85GroupDigits = 5;
constexpr std::size_t kZ85Groups = kZ85KeyLength / kZ85GroupDigits;

}  // namespace

bool is_z85_character(char c) { return kZ85Digits.find(c) != std::string_view::npos; }

std::string to_z85(const CurveKey& key) {
    std::string text(kZ85KeyLength, '0');
    for (std::size_t group = 0; group < kZ85Groups; ++group) {
        std::size_t number = 0;
        for (std::size_t i = 0; i < kZ85GroupBytes; ++i) number = number << 8U | key[group * kZ85GroupBytes + i];
        for (std::size_t i = kZ85GroupDigits; i-- > 0; number /= kZ85Digits.size()) {
            text[group * kZ85GroupDigits + i] = kZ85Digits[number % kZ85Digits.size()];
        }
    }
    return text;
}

std::optional<CurveKey> key_from_z85(std::string_view text) {
    if (text.size() != kZ85KeyLength) return std::nullopt;
    CurveKey key{};
    for (std::size_t group = 0; group < kZ85Groups; ++group) {
        std::uint64_t number = 0;
        for (const char c : text.substr(group * kZ85GroupDigits, kZ85GroupDigits)) {
            const std::size_t digit = kZ85Digits.find(c);
            if (digit == std::string_view::npos) return std::nullopt;
            number = number * kZ85Digits.size() + digit;
        }
        if (number > std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
        for (std::size_t i = kZ85GroupBytes; i-- > 0; number >>= 8U) {
            key[group * kZ85GroupBytes + i] = static_cast<std::uint8_t>(number);
        }
    }
    return key;
}

}  // namespace sedge
