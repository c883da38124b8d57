// For a dry run: the responses that the mesh would give to new users and permissions. Pure.
#pragma once

#include <map>

#include "schema/request.h"
#include "schema/response.h"

namespace sedge::cli {

// It mirrors the node's UserService for requests that are well formed and add something new.
class UserForecast {
  public:
    UserForecast() = default;
    explicit UserForecast(const std::vector<UserInfo>& users);

    Status add(const AddUserRequest& request);
    Status add(const AddPermissionRequest& request);
    // A client cannot see the mesh's space for users. True if all users take about a quarter of the least default.
    bool may_fill_space() const;

  private:
    std::map<std::string, std::size_t, std::less<>> permissions_;  // of each user
};

}  // namespace sedge::cli
