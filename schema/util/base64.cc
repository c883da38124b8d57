#include "schema/util/base64.h"

#include <algorithm>
#include <string_view>

namespace sedge {

std::string to_base64(ByteView bytes) {
    constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    std::string out;
    out.reserve((bytes.size() + 2) / 3 * 4);
    for (std::size_t i = 0; i < bytes.size(); i += 3) {
        const auto left = std::min<std::size_t>(3, bytes.size() - i);
        unsigned group = 0;
        for (std::size_t j = 0; j < 3; ++j) group = (group << 8) | (j < left ? std::to_integer<unsigned>(bytes[i + j]) : 0u);
        for (std::size_t j = 0; j < 4; ++j) out += j <= left ? kDigits[(group >> (18 - 6 * j)) & 63u] : '=';
    }
    return out;
}

}  // namespace sedge
