// Reads a whole file that an option names; "-" is standard input.
#pragma once

#include <cstddef>
#include <string>

#include "schema/status.h"

namespace sedge::cli {

// record_too_large beyond `most_bytes`. An error calls the file "it".
Result<std::string> read_whole_input(const std::string& file, std::size_t most_bytes);
// The same as UTF-8 without a byte order mark, however the file was saved. An error names the option, not the file,
// whose name may be a secret in the wrong place.
Result<std::string> read_option_text(const std::string& option, const std::string& file, std::size_t most_bytes);

}  // namespace sedge::cli
