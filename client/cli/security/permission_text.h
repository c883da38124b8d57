// A permission as one word: OPERATION:TOPICS, OPERATION:TOPICS:KEYS, OPERATION:group=GROUPS or
// OPERATION:transaction=IDS. permission_text() writes it.
#pragma once

#include <string>

#include "schema/access.h"
#include "schema/support/text/link_json.h"

namespace sedge::cli {

// The pattern and the keys are not checked.
Result<Permission> parse_permission(const std::string& text);

}  // namespace sedge::cli
