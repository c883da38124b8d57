// Whether a file system can hold the journal at all.
#pragma once

#include <string>

#include "node/io/os/file.h"
#include "schema/status.h"

namespace sedge::node {

// `file` is open for reading and writing, and lies in `directory`. An error names the file system and what it lacks.
Status check_file_system(const File& file, const std::string& directory);

}  // namespace sedge::node
