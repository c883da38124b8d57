#include "schema/util/join.h"

#include <ranges>

namespace sedge {

std::string join(const std::vector<std::string>& parts, std::string_view separator) {
    return parts | std::views::join_with(separator) | std::ranges::to<std::string>();
}

}  // namespace sedge
