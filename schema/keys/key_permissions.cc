#include "schema/keys/key_permissions.h"

#include <algorithm>
#include <tuple>

namespace sedge {

std::vector<Permission> effective_permissions(std::string_view user, std::vector<Permission> own,
                                              const std::vector<Permission>& of_everyone) {
    own.insert(own.end(), of_everyone.begin(), of_everyone.end());
    for (Permission& each : own) each.key = key_filter_for(user, each.key);
    std::ranges::sort(own, {}, [](const Permission& each) {
        return std::tie(each.operation, each.resource, each.pattern, each.key);
    });
    own.erase(std::unique(own.begin(), own.end()), own.end());
    return own;
}

std::string key_filter_for(std::string_view user, std::string_view filter) {
    std::string text;
    for (std::size_t at = 0; (at = filter.find(kUserPlaceholder)) != std::string_view::npos;) {
        text.append(filter.substr(0, at)).append(user);
        filter.remove_prefix(at + kUserPlaceholder.size());
    }
    return text.append(filter);
}

}  // namespace sedge
