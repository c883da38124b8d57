// A number with its noun, for messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace sedge {

// "1 topic", "2 topics". `plural` is for a phrase that does not just gain an "s": "record was", "records were".
inline std::string counted(std::uint64_t count, std::string_view singular, std::string_view plural = {}) {
    const std::string number = std::to_string(count).append(" ");
    if (count != 1 && !plural.empty()) return number + std::string(plural);
    return number + std::string(singular) + (count == 1 ? "" : "s");
}

}  // namespace sedge
