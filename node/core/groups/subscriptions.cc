#include "node/core/groups/subscriptions.h"

#include <set>

#include "schema/topics/topic_pattern.h"

namespace sedge::node {
namespace {

std::set<std::string_view> patterns_of(const GroupMembers& members) {
    std::set<std::string_view> patterns;
    for (const auto& [id, member] : members.by_id)
        for (const std::string& each : member.topics)
            if (is_topic_pattern(each)) patterns.insert(each);
    return patterns;
}

}  // namespace

std::size_t count_patterns(const GroupMembers& members) { return patterns_of(members).size(); }

PatternMatches match_patterns(const Catalogue& topics, const GroupMembers& members) {
    PatternMatches matches;
    for (const std::string_view pattern : patterns_of(members)) {
        std::vector<std::string_view>& names = matches[std::string(pattern)];
        const std::string_view prefix = pattern.substr(0, pattern.find('*'));
        for (auto each = topics.topics().lower_bound(prefix);
             each != topics.topics().end() && each->first.starts_with(prefix); ++each)
            if (subscription_matches(pattern, each->first)) names.push_back(each->first);
    }
    return matches;
}

std::size_t matching_cost(const Catalogue& topics, const GroupMembers& members) {
    return count_patterns(members) * topics.size();
}

}  // namespace sedge::node
