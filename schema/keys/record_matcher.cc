#include "schema/keys/record_matcher.h"

#include <algorithm>

namespace sedge {

KeyMatcher::KeyMatcher(const std::vector<std::string>& filters) {
    for (const std::string& text : filters) {
        const std::size_t wildcard = text.find_first_of("+#");
        // The slash before a wildcard does not count, because "a/#" also matches "a".
        filters_.push_back(
            {text, wildcard == std::string::npos ? text.size() : std::max<std::size_t>(wildcard, 1) - 1});
    }
}

KeyMatcher KeyMatcher::exactly(ByteView key) {
    KeyMatcher matcher;
    matcher.filters_.push_back({std::string(as_text(key)), key.size()});
    return matcher;
}

bool KeyMatcher::matches(std::optional<ByteView> key) const {
    if (filters_.empty()) return true;
    if (!key) return false;
    const std::string_view name = as_text(*key);
    return std::ranges::any_of(filters_, [name](const Filter& each) {
        if (each.literal_bytes == each.text.size()) return name == each.text;
        return name.starts_with(std::string_view(each.text).substr(0, each.literal_bytes)) &&
               key_matches(each.text, name);
    });
}

}  // namespace sedge
