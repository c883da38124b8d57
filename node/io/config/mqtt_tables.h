// Reads the [[mqtt_rule]] tables of a configuration file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/mqtt/mqtt_rule.h"
#include "schema/status.h"
#include "schema/support/text/toml_library.h"

namespace sedge::node {

inline constexpr std::string_view kMqttRuleKey = "mqtt_rule";

// `node` is the value of that key. invalid_config names file, line, rule and cause.
Status read_mqtt_tables(const toml::node& node, const std::string& path, std::vector<MqttRule>& rules);

}  // namespace sedge::node
