#include "node/gateway/mqtt/base/rule_lists.h"

#include <algorithm>

#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {

void RuleLists::add(std::span<const MqttRule> rules) {
    std::vector<std::uint32_t>& list = lists_.emplace_back();
    for (const MqttRule& rule : rules) {
        const auto [entry, is_new] = numbers_.try_emplace({rule.filter, rule.topic}, rules_.size());
        list.push_back(entry->second);
        if (!is_new) continue;
        const auto topic = static_cast<std::size_t>(std::ranges::find(topics_, rule.topic) - topics_.begin());
        if (topic == topics_.size()) topics_.push_back(rule.topic);
        rules_.push_back({rule.filter, topic});
    }
}

bool RuleLists::names(std::string_view topic) const {
    return std::ranges::any_of(rules_, [&](const Rule& each) { return topics_[each.topic] == topic; });
}

std::vector<std::pair<std::string_view, std::size_t>> RuleLists::topics_for(std::string_view filter) const {
    enum class Reach : std::uint8_t { none, some, all };
    std::vector<Reach> reaches(rules_.size());
    std::vector<std::uint8_t> is_sought(topics_.size());
    is_sought[0] = 1;
    for (std::size_t i = 0; i < rules_.size(); ++i) {
        if (!sedge::mqtt::overlaps(rules_[i].filter, filter)) continue;
        reaches[i] = sedge::mqtt::covers(rules_[i].filter, filter) ? Reach::all : Reach::some;
        is_sought[rules_[i].topic] = 1;
    }
    const auto sought = static_cast<std::size_t>(std::ranges::count(is_sought, 1));
    std::vector<std::pair<std::string_view, std::size_t>> found;
    for (std::size_t list = 0; list < lists_.size() && found.size() < sought; ++list) {
        const auto note = [&](std::size_t topic) {
            if (std::exchange(is_sought[topic], 0) != 0) found.emplace_back(topics_[topic], list);
        };
        const bool is_covered = std::ranges::any_of(lists_[list], [&](std::uint32_t rule) {
            if (reaches[rule] != Reach::none) note(rules_[rule].topic);
            return reaches[rule] == Reach::all;
        });
        if (!is_covered) note(0);
    }
    return found;
}

}  // namespace sedge::gateway::mqtt
