// What follows from a link's far side: which options go with it, and what its records are called there.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/links.h"

namespace sedge {

// "HOST:PORT" or "[IPv6]:PORT".
bool is_link_endpoint(std::string_view endpoint);

// LinkCredentials::ca may be this and an absolute path, for a bundle that is too large to store. Each node reads its
// file.
inline constexpr std::string_view kCaFilePrefix = "file:";

// Each gives invalid_config, and repeats no secret.
Status check_remote_options(const LinkDefinition& link);
Status check_link_credentials(const LinkDefinition& link, const LinkCredentials& credentials);

// --- Links to MQTT brokers ---

// What stands before a record's key in its MQTT topic. A link that only pulls puts it before the keys instead.
std::string mqtt_prefix_of(const LinkDefinition& link, std::string_view own_mesh_id);
// The mesh id in the link's default client id. A mesh with a new identity leaves the session to its original.
std::string_view mqtt_session_mesh_of(const LinkDefinition& link, std::string_view own_mesh_id);
// The version that the link or its profile names; empty if there is none.
std::string_view mqtt_version_of(const LinkDefinition& link);
// MQTT 3.1.1 would return pushed messages that match a pulled filter. The error if the link has such a filter.
Status check_no_mqtt_echo(const LinkDefinition& link, std::string_view own_mesh_id);
// In an Azure user name such as "HUB.azure-devices.net/DEVICE/?api-version=2021-04-12"; empty if it is none.
std::string_view azure_device_of(std::string_view user);

}  // namespace sedge
