// Verifies at startup that the installed LMDB lays out files as the journal assumes (see segment_format.h).
// The version number cannot tell: some builds with a larger page header call themselves 0.9.
#pragma once

#include <cstdint>

#include "node/io/os/file.h"
#include "schema/status.h"

namespace sedge::node {

// A segment with one commit. The file is in memory, so the check also works on a full disk.
struct LmdbSample {
    File file;
    std::uint64_t entry_at = 0;  // where the writer believes the commit's entry to be
    Buffer payload;
};

Result<LmdbSample> write_lmdb_sample();
// Reads the sample without LMDB, as fetches and recovery do. The error is a message for the operator.
Status verify_lmdb_sample(const LmdbSample& sample);

// Does both. Touches no file of the user's.
Status check_lmdb_layout();

}  // namespace sedge::node
