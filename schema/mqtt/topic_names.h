// MQTT's topic names and topic filters (section 4.7 of both specifications). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace sedge::mqtt {

// Well-formed UTF-8 of at most 65,535 bytes, without U+0000.
bool is_mqtt_string(std::string_view text);

// Each returns why the text is invalid, as a string literal such as "'#' must be the last level", or nothing.
// Both reject control characters and non-characters, as the specifications recommend: many clients close the connection
// when they receive one, so that one publisher could otherwise disconnect every subscriber.
std::optional<std::string_view> topic_name_problem(std::string_view name);
std::optional<std::string_view> topic_filter_problem(std::string_view filter);

inline bool is_topic_name(std::string_view name) { return !topic_name_problem(name); }
inline bool is_topic_filter(std::string_view filter) { return !topic_filter_problem(filter); }
inline bool has_wildcard(std::string_view filter) { return filter.find_first_of("+#") != std::string_view::npos; }

struct SubscriptionFilter {
    std::string_view share;  // the NAME of "$share/NAME/FILTER"; empty if the subscription is not shared
    std::string_view filter;
};

inline constexpr std::string_view kSharePrefix = "$share/";

// Nothing if the share name or the filter is invalid.
std::optional<SubscriptionFilter> parse_subscription(std::string_view text);

// The following take valid names and filters, without "$share/NAME/".

// A wildcard in the first level does not match a name that starts with '$'.
bool matches(std::string_view filter, std::string_view name);
// For a search through sorted names, of which `name` does not match: no name between it and the result does. Nothing
// if no later name can match. The search thus visits only the values of each '+', and not all that lies below them.
std::optional<std::string> next_possible_match(std::string_view filter, std::string_view name);
// Whether some name matches both.
bool overlaps(std::string_view filter, std::string_view other);
// Whether every name that `narrow` matches is matched by `wide`.
bool covers(std::string_view wide, std::string_view narrow);

// The levels of a name or filter, from the left: "a//" has the levels "a", "" and "".
class TopicLevels {
  public:
    explicit TopicLevels(std::string_view text) : rest_(text) {}

    bool is_done() const { return is_done_; }
    // Requires !is_done().
    std::string_view next() {
        const std::size_t slash = rest_.find('/');
        const std::string_view level = rest_.substr(0, slash);
        is_done_ = slash == std::string_view::npos;
        if (!is_done_) rest_.remove_prefix(slash + 1);
        return level;
    }

  private:
    std::string_view rest_;
    bool is_done_ = false;
};

// The filter's levels before its first wildcard. Every name that matches has them among its leading levels.
inline std::string_view literal_levels(std::string_view filter) {
    const std::size_t wildcard = filter.find_first_of("+#");
    return filter.substr(0, wildcard == 0 || wildcard == std::string_view::npos ? wildcard : wildcard - 1);
}

// Calls `visit` with "a/b", "a" and "" for the name "a/b", for as long as it returns true.
template <class Visit>
void for_each_leading_levels(std::string_view name, Visit visit) {
    while (visit(name) && !name.empty()) {
        const std::size_t slash = name.rfind('/');
        name = name.substr(0, slash == std::string_view::npos ? 0 : slash);
    }
}

}  // namespace sedge::mqtt
