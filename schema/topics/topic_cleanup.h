// Reads the setting `cleanup` from the description of a topic.
#pragma once

#include <algorithm>

#include "schema/response.h"

namespace sedge {

inline bool is_compacted(const TopicInfo& topic) {
    return std::ranges::any_of(topic.config, [](const auto& each) {
        return each.first == "cleanup" && each.second.find("compact") != std::string::npos;
    });
}

}  // namespace sedge
