#include "node/core/access/viewer.h"

#include <algorithm>

#include "schema/keys/key_permissions.h"
#include "schema/request.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::node {

bool is_reserved_name(ResourceKind resource, std::string_view name) {
    if (resource == ResourceKind::topic && name == kGroupsTopic) return true;
    return resource != ResourceKind::group && name.starts_with("__mqtt_");
}

bool any_grants(const std::vector<Permission>& permissions, std::optional<Operation> operation, ResourceKind resource,
                std::string_view name) {
    return std::ranges::any_of(permissions,
                               [&](const Permission& granted) { return concerns(granted, operation, resource, name); });
}

bool Viewer::may_list_devices() const {
    return is_unrestricted || std::ranges::any_of(permissions, [](const Permission& each) {
               return each.pattern == kMqttSessionsTopic && each.key.empty() &&
                      concerns(each, Operation::read, ResourceKind::topic, kMqttSessionsTopic);
           });
}

}  // namespace sedge::node
