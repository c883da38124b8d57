// The characters for which an MQTT client may close its connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace sedge::mqtt {

// U+0001 to U+001F, U+007F to U+009F, U+FDD0 to U+FDEF, and the last two code points of each plane. `text` is UTF-8.
inline bool has_discouraged_character(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
        std::uint32_t code = static_cast<std::uint8_t>(text[at++]);
        if (code >= 0x20 && code < 0x7F) continue;
        if (code < 0x80) return true;
        const unsigned following = code >= 0xF0 ? 3 : code >= 0xE0 ? 2 : 1;
        code &= 0x3FU >> following;
        for (unsigned i = 0; i < following; ++i) code = code << 6 | (static_cast<std::uint8_t>(text[at++]) & 0x3FU);
        if (code <= 0x9F || (code >= 0xFDD0 && code <= 0xFDEF) || (code & 0xFFFE) == 0xFFFE) return true;
    }
    return false;
}

}  // namespace sedge::mqtt
