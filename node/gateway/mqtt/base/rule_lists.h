// Lists of rules that differ little from each other, as the mesh's do over time. A filter is compared with each
// distinct rule once, however many lists have it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/mqtt/mqtt_rule.h"

namespace sedge::gateway::mqtt {

class RuleLists {
  public:
    // The rules must stay in place for as long as this is used.
    void add(std::span<const MqttRule> rules);

    // Those into which some list may put a message, each once.
    std::span<const std::string_view> topics() const {
        return std::span(topics_).first(lists_.empty() ? 0 : topics_.size());
    }
    bool names(std::string_view topic) const;  // in a rule
    // All that topics_for_filter() returns for some list, each with the number of the first such list.
    std::vector<std::pair<std::string_view, std::size_t>> topics_for(std::string_view filter) const;

  private:
    struct Rule {
        std::string_view filter;
        std::size_t topic = 0;  // in topics_
    };

    std::vector<std::string_view> topics_{sedge::mqtt::kDefaultTopic};
    std::vector<Rule> rules_;
    std::map<std::pair<std::string_view, std::string_view>, std::uint32_t> numbers_;  // by filter and topic
    std::vector<std::vector<std::uint32_t>> lists_;
};

}  // namespace sedge::gateway::mqtt
