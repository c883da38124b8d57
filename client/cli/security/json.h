// What the security commands print with --json: one document each, with its newline.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/cli/security/new_key_files.h"
#include "schema/text/json_documents.h"

namespace sedge::cli {

// By name: "mesh", "admin".
std::string json_of_key_pairs(const std::vector<std::pair<std::string, WrittenKeyPair>>& pairs);
std::string json_of_certificates(const std::vector<WrittenCertificate>& written);
std::string json_of_changed_user(const UserResponse& response, const std::optional<WrittenKeyPair>& files = {});
std::string json_of_users(const std::vector<UserInfo>& users);
std::string json_of_permissions(const std::vector<UserInfo>& users);

}  // namespace sedge::cli
