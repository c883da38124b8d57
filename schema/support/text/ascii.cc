#include "schema/support/text/ascii.h"

#include <algorithm>

namespace sedge {

std::string_view trimmed(std::string_view text) {
    const auto is_space = [](char each) { return each == ' ' || each == '\t' || each == '\r' || each == '\n'; };
    while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
    while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
    return text;
}

std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& letter : lower)
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    return lower;
}

}  // namespace sedge
