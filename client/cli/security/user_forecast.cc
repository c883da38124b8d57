#include "client/cli/security/user_forecast.h"

#include <algorithm>

#include "schema/limits.h"

namespace sedge::cli {
namespace {

Status too_old_to_store(const std::string& what) {
    return {ErrorCode::invalid_config, "a node of the mesh is too old to store " + what + "; upgrade all nodes first"};
}

}  // namespace

UserForecast::UserForecast(const std::vector<NodeInfo>& nodes, const std::vector<UserInfo>& users)
    : has_old_node_(std::ranges::any_of(nodes, [](const NodeInfo& node) {
          return node.state != "left" &&
                 (node.version.starts_with("sedge 0.1.") || node.version.starts_with("sedge 0.2."));
      })) {
    for (const UserInfo& user : users) permissions_[user.name] = user.permissions.size();
}

Status UserForecast::add(const AddUserRequest& request) {
    if (has_old_node_ && request.user.find(':') != std::string_view::npos)
        return too_old_to_store("a user name with ':'");
    if (has_old_node_ && request.password) return too_old_to_store("an imported password");
    if (permissions_.size() - permissions_.count(kEveryUser) >= limits::kMaxUsers)
        return {ErrorCode::invalid_config,
                "a mesh has at most " + std::to_string(limits::kMaxUsers) + " users; remove one first"};
    permissions_.emplace(request.user, 0);
    return {};
}

Status UserForecast::add(const AddPermissionRequest& request) {
    if (has_old_node_ && (request.user == kEveryUser || !request.key.empty()))
        return too_old_to_store("a permission for keys or for every user");
    std::size_t& held = permissions_[std::string(request.user)];
    if (held >= limits::kMaxPermissionsPerUser)
        return {ErrorCode::invalid_config, "a user has at most " + std::to_string(limits::kMaxPermissionsPerUser) +
                                               " permissions; replace some of them by a prefix, such as 'plant.*'"};
    ++held;
    return {};
}

bool UserForecast::may_fill_space() const {
    constexpr std::size_t kUsualUserBytes = 256, kUsualPermissionBytes = 64, kMuchBytes = 1U << 20;
    std::size_t bytes = 0;
    for (const auto& [user, held] : permissions_) bytes += kUsualUserBytes + held * kUsualPermissionBytes;
    return bytes >= kMuchBytes;
}

}  // namespace sedge::cli
