#include "client/cli/security/permission_text.h"

#include "client/cli/parse.h"
#include "schema/support/text/ascii.h"

namespace sedge::cli {

Result<Permission> parse_permission(const std::string& text) {
    const std::size_t colon = text.find(':');
    const std::optional<Operation> operation = operation_from(lower_case(text.substr(0, colon)));
    if (!operation || colon == std::string::npos)
        return Status{ErrorCode::bad_request,
                      "'" + std::string(excerpt(text)) + "' is not a permission such as 'write:readings'"};
    const std::string rest = text.substr(colon + 1);
    const auto named = parse_pair(rest);
    if (const auto kind = named ? resource_kind_from(named->first) : std::nullopt)
        return Permission{*operation, *kind, named->second};
    const std::size_t keys_at = rest.find(':');
    if (keys_at + 1 == rest.size())
        return Status{ErrorCode::bad_request, "'" + std::string(excerpt(text)) + "' has no keys behind its last ':'"};
    return Permission{*operation, ResourceKind::topic, rest.substr(0, keys_at),
                      keys_at == std::string::npos ? "" : rest.substr(keys_at + 1)};
}

}  // namespace sedge::cli
