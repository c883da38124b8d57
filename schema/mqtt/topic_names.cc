#include "schema/mqtt/topic_names.h"

#include <algorithm>
#include <cstdint>

#include "schema/mqtt/discouraged_characters.h"
#include "schema/mqtt/mqtt_limits.h"
#include "schema/support/utf8.h"

namespace sedge::mqtt {
namespace {

std::optional<std::string_view> topic_text_problem(std::string_view text) {
    static_assert(kMaxTopicLevels == 200);
    if (text.empty()) return "an MQTT topic must not be empty";
    if (!is_mqtt_string(text)) return "an MQTT topic must be UTF-8 of at most 65,535 bytes, without U+0000";
    if (has_discouraged_character(text)) return "an MQTT topic must not contain control characters or non-characters";
    if (static_cast<std::size_t>(std::count(text.begin(), text.end(), '/')) >= kMaxTopicLevels) {
        return "an MQTT topic must not have more than 200 levels";
    }
    return std::nullopt;
}

bool is_hidden_from(std::string_view filter, std::string_view other) {
    return other.starts_with('$') && (filter.starts_with('+') || filter.starts_with('#'));
}

}  // namespace

bool is_mqtt_string(std::string_view text) {
    return text.size() <= kMaxStringBytes && text.find('\0') == std::string_view::npos && is_utf8(as_bytes(text));
}

std::optional<std::string_view> topic_name_problem(std::string_view name) {
    if (const auto problem = topic_text_problem(name)) return problem;
    if (has_wildcard(name)) return "a topic name must not contain '+' or '#'";
    return std::nullopt;
}

std::optional<std::string_view> topic_filter_problem(std::string_view filter) {
    if (const auto problem = topic_text_problem(filter)) return problem;
    for (TopicLevels levels(filter); !levels.is_done();) {
        const std::string_view level = levels.next();
        if (level.size() > 1 && has_wildcard(level)) return "'+' and '#' must each be a whole level";
        if (level == "#" && !levels.is_done()) return "'#' must be the last level";
    }
    return std::nullopt;
}

std::optional<SubscriptionFilter> parse_subscription(std::string_view text) {
    SubscriptionFilter parsed{{}, text};
    if (text.starts_with(kSharePrefix)) {
        text.remove_prefix(kSharePrefix.size());
        const std::size_t slash = text.find('/');
        if (slash == std::string_view::npos) return std::nullopt;
        parsed = {text.substr(0, slash), text.substr(slash + 1)};
        if (!is_topic_name(parsed.share)) return std::nullopt;
    }
    if (!is_topic_filter(parsed.filter)) return std::nullopt;
    return parsed;
}

bool matches(std::string_view filter, std::string_view name) {
    if (is_hidden_from(filter, name)) return false;
    TopicLevels given(name);
    for (TopicLevels wanted(filter); !wanted.is_done();) {
        const std::string_view level = wanted.next();
        if (level == "#") return true;
        if (given.is_done() || (given.next() != level && level != "+")) return false;
    }
    return given.is_done();
}

std::optional<std::string> next_possible_match(std::string_view filter, std::string_view name) {
    std::string_view matched;  // the start of `name` that fits the levels taken from `filter`, with its last slash
    while (true) {
        const std::size_t wildcard = filter.find_first_of("+#");
        const std::string_view literal = filter.substr(0, wildcard), rest = name.substr(matched.size());
        const bool ends_in_hash = filter.substr(literal.size()) == "#";
        // "a/#" also matches "a".
        const std::string_view parent = literal.substr(0, literal.size() - (ends_in_hash && !literal.empty() ? 1 : 0));
        if (rest < literal) return std::string(matched).append(rest < parent ? parent : literal);
        if (!rest.starts_with(literal) || wildcard == std::string_view::npos) break;
        const std::size_t slash = name.find('/', matched.size() + literal.size());
        if (ends_in_hash || slash == std::string_view::npos) return std::string(name) + '\0';
        matched = name.substr(0, slash + 1);
        if (wildcard + 1 == filter.size()) break;
        filter.remove_prefix(wildcard + 2);
    }
    if (matched.empty()) return std::nullopt;
    return std::string(matched.substr(0, matched.size() - 1)) + static_cast<char>('/' + 1);
}

bool overlaps(std::string_view filter, std::string_view other) {
    if (is_hidden_from(filter, other) || is_hidden_from(other, filter)) return false;
    // These two share only the empty name, which is invalid.
    if ((filter == "+" && other == "/#") || (filter == "/#" && other == "+")) return false;
    TopicLevels left(filter), right(other);
    while (!left.is_done() && !right.is_done()) {
        const std::string_view one = left.next(), two = right.next();
        if (one == "#" || two == "#") return true;
        if (one != two && one != "+" && two != "+") return false;
    }
    TopicLevels& longer = left.is_done() ? right : left;
    return longer.is_done() || longer.next() == "#";
}

bool covers(std::string_view wide, std::string_view narrow) {
    if (is_hidden_from(wide, narrow)) return false;
    // A name is not empty, so the '#' of these two stands for at least one level.
    if (narrow == "#") narrow = "+/#";
    if (narrow == "/#") narrow = "/+/#";
    TopicLevels inner(narrow);
    for (TopicLevels outer(wide); !outer.is_done();) {
        const std::string_view level = outer.next();
        if (level == "#") return true;
        if (inner.is_done()) return false;
        const std::string_view covered = inner.next();
        if (covered == "#" || (level != "+" && level != covered)) return false;
    }
    return inner.is_done();
}

}  // namespace sedge::mqtt
