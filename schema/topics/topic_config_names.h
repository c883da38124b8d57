// Translates other spellings of topic keys, above all Kafka's, into the keys of TopicConfig.
#pragma once

#include <string>
#include <string_view>

#include "schema/status.h"

namespace sedge::node {

struct NativeTopicSetting {
    std::string_view key;  // empty: every topic already behaves as the setting asks
    std::string value;
};

// For example, retention.ms=1000 becomes retention=1000ms. Ignores case and the difference between '.', '-' and '_'
// in the key. Returns invalid_config for an unknown key, and for a Kafka setting that has no counterpart.
Result<NativeTopicSetting> native_topic_setting(std::string_view key, std::string_view value);

// True for -1, forever, unlimited and infinite, in any case.
bool means_unlimited(std::string_view value);

}  // namespace sedge::node
