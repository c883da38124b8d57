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

}  // namespace sedge
