// In which order files were written that have appeared between two looks.
#pragma once

#include "client/cli/ship/files/listing.h"

namespace sedge::cli::ship {

struct FileOrder {
    std::vector<std::size_t> oldest_first;  // indexes
    bool is_certain = true;
    std::vector<std::uint64_t> skipped_counts;  // between the numbers of the anchor and the files
};

// `anchor` was written before all of `files`; null if no such file is left. Numbers and dates in the names decide.
// Modification times decide only where the names cannot, since a clock may go back.
FileOrder order_files(const std::vector<ListedFile>& files, const ListedFile* anchor);

}  // namespace sedge::cli::ship
