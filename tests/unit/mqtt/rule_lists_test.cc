#include "node/gateway/mqtt/base/rule_lists.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <string>

TEST_CASE("the index of lists of rules finds what each list does by itself", "[rule_lists]") {
    const std::vector<std::string> filters{"#", "a/#", "a/+", "a/b", "+/b", "b/#", "b/c/d", "$x/#"};
    const std::vector<std::string> topics{"mqtt", "t", "u", "v"};
    std::mt19937 random(1);
    for (int round = 0; round < 500; ++round) {
        std::vector<std::vector<sedge::MqttRule>> lists(random() % 5);
        sedge::gateway::mqtt::RuleLists index;
        for (auto& rules : lists) {
            while (random() % 4 != 0)
                rules.push_back({filters[random() % filters.size()], topics[random() % topics.size()]});
            index.add(rules);
        }
        for (const std::string& filter : filters) {
            std::map<std::string_view, std::size_t> expected;
            for (std::size_t list = 0; list < lists.size(); ++list) {
                for (const std::string_view topic : sedge::mqtt::topics_for_filter(lists[list], filter))
                    expected.try_emplace(topic, list);
            }
            const auto found = index.topics_for(filter);
            REQUIRE(found.size() == expected.size());
            REQUIRE(decltype(expected)(found.begin(), found.end()) == expected);
        }
    }
}
