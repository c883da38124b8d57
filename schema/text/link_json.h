// Links as the JSON API returns them and `sedge link --json` prints them. Each result is one line without its end.
#pragma once

#include <string>

#include "schema/links.h"

namespace sedge {

// The definition, the status, and the status of each topic.
std::string link_json(const LinkInfo& link);
// {"links": [...]}, without the topics.
std::string links_json(const ListLinksResponse& list);
// The definition, `changed`, and `warning` if there is one.
std::string link_change_json(const LinkResponse& change);

}  // namespace sedge
