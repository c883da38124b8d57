// Standard output of the commands that print a result.
#pragma once

#include <string>
#include <string_view>

namespace sedge::cli {

// Writes all of it to standard output. False when it can't; if that is not because the reader has gone away, stderr says why. A second
// signal gives up on a reader that is there and does not read.
bool print(std::string_view text);
// Says on stderr that a write failed with this errno.
void report_output_error(int error);

}  // namespace sedge::cli
