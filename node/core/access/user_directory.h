// Tells who holds a key and what a principal may do.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include "node/core/base/options.h"
#include "node/core/base/principal.h"

namespace sedge::node {

class UserDirectory {
  public:
    explicit UserDirectory(const SecurityOptions& security) : security_(security) {}

    std::optional<Principal> authenticate(const PublicKey& key) const {
        if (std::ranges::count(security_.admin_keys, key) == 0) return std::nullopt;
        return Principal{Principal::Kind::admin};
    }
    bool is_valid(const Principal& principal) const {
        if (principal.kind == Principal::Kind::anonymous) return !security_.has_keys || security_.allows_plain;
        return principal.kind != Principal::Kind::user;
    }
    std::string_view name_of(const Principal& principal) const {
        if (principal.kind == Principal::Kind::anonymous) return "anonymous";
        if (principal.kind == Principal::Kind::node) return "node";
        return principal.kind == Principal::Kind::admin ? kAdminName : "";
    }
    Quota quota_of(const Principal&) const { return {}; }
    bool allows(const Principal& principal, Operation, ResourceKind, std::string_view) const {
        return is_valid(principal);
    }
    std::uint64_t version() const { return 0; }

  private:
    const SecurityOptions& security_;
};

}  // namespace sedge::node
