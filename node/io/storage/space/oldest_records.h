// Which records a node drops first when its disk is full (--when-full drop-oldest).
#pragma once

#include <cstdint>
#include <vector>

#include "node/io/storage/journal_catalogue.h"
#include "node/io/storage/manifest.h"
#include "node/io/storage/topic_table.h"

namespace sedge::node {

// The living records of the oldest sealed segments, of as many as it takes to free `wanted_bytes`. Never those of
// internal topics or of damaged segments. Sorted by partition.
std::vector<LogPrefix> oldest_records(const Manifest& manifest, const JournalCatalogue& catalogue,
                                      const TopicTable& topics, std::uint64_t wanted_bytes);

}  // namespace sedge::node
