// A user as a listener finds it by name, to check its password or because a certificate names it.
#pragma once

#include <vector>

#include "node/core/access/viewer.h"
#include "node/core/api/principal.h"
#include "schema/access.h"

namespace sedge::node {

struct Login {
    Principal principal;
    std::vector<ScramVerifier> password{};
    Viewer viewer{};
    std::uint64_t revoked_until_ms = 0;         // a certificate must begin later
    std::vector<ScramVerifier> old_password{};  // valid too, except in a SCRAM exchange
};

}  // namespace sedge::node
