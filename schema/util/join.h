// Texts in a row.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sedge {

std::string join(const std::vector<std::string>& parts, std::string_view separator = ",");

}  // namespace sedge
