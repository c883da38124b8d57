// Tells another node's segments of format 1 from this node's. They name no owner, so the acceptor id decides, which is
// random for each data directory and is stored with each checkpoint.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/io/storage/segment/segment_format.h"

namespace sedge::node {

using SegmentHeaders = std::map<std::uint64_t, ValueHeader>;  // the first of each segment, by its id

// Those of `unknown` that belong to another journal than the segments `own`.
std::vector<std::uint64_t> foreign_without_owner(const std::string& directory, const SegmentHeaders& unknown,
                                                 const std::set<std::uint64_t>& own, bool has_manifest);

}  // namespace sedge::node
