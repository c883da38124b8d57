// Links for people to read. Control characters in what nodes and far meshes have worded are escaped.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/cli/output/table.h"
#include "schema/links.h"

namespace sedge::cli {

// One row for each link.
std::string links_table(const std::vector<LinkInfo>& links, Display display);
// The status and the definition, then one row for each topic. `now_ms` is Unix time.
std::string link_description(const LinkInfo& info, std::uint64_t now_ms, Display display);

}  // namespace sedge::cli
