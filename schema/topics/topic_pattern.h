// The patterns by which a member of a group subscribes to topics. A '*' stands for any characters, or for none.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "schema/request.h"

namespace sedge {

inline bool is_topic_pattern(std::string_view text) { return text.find('*') != std::string_view::npos; }

// Checks a topic's name or a pattern.
inline Status check_subscription(std::string_view text) {
    if (!is_topic_pattern(text)) return check_topic_name(text);
    std::string name(text);
    std::ranges::replace(name, '*', '_');
    if (check_topic_name(name).ok()) return {};
    return {ErrorCode::invalid_topic_name,
            "a topic pattern has 1 to 249 of the characters a-z A-Z 0-9 . _ - and '*', which stands for any text; it "
            "is not a regular expression"};
}

// A name matches only itself. A pattern never matches an internal topic, whose name begins with "__".
inline bool subscription_matches(std::string_view text, std::string_view topic) {
    const std::size_t first = text.find('*'), last = text.rfind('*');
    if (first == std::string_view::npos) return text == topic;
    if (topic.starts_with("__") || !topic.starts_with(text.substr(0, first))) return false;
    topic.remove_prefix(first);
    for (std::size_t star = first; star != last;) {
        const std::size_t next = text.find('*', star + 1);
        const std::string_view piece = text.substr(star + 1, next - star - 1);
        const std::size_t found = topic.find(piece);
        if (found == std::string_view::npos) return false;
        topic.remove_prefix(found + piece.size());
        star = next;
    }
    return topic.ends_with(text.substr(last + 1));
}

}  // namespace sedge
