// Reads copies of topics from beginning to end, without a mesh.
#pragma once

#include "client/cli/backup/directory.h"
#include "client/cli/context.h"

namespace sedge::cli::backup {

// All partitions of these copies, which are given by index.
std::vector<PartitionPlace> places_of(const Manifest& manifest, const std::vector<std::size_t>& copies);

struct Verification {
    std::vector<std::string> damage;                           // one line for each damaged partition
    std::map<std::size_t, std::uint64_t> largest_batch_bytes;  // by copy
    std::uint64_t bytes = 0;
};

Verification verify_copies(const Context& context, const Directory& directory, const Manifest& manifest,
                           const std::vector<std::size_t>& copies);

// One line for each partition with gaps.
std::vector<std::string> gap_notes(const TopicCopy& copy);

}  // namespace sedge::cli::backup
