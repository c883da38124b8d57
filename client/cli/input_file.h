// Reads a whole file that an option names; "-" is standard input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "schema/status.h"

namespace sedge::cli {

// What a regular file has left to read. 0 for a pipe, and for a file that cannot be examined.
std::uint64_t known_input_bytes(const std::string& file);
// record_too_large beyond `most_bytes`; a regular file is then not read. An error calls the file "it".
Result<std::string> read_whole_input(const std::string& file, std::size_t most_bytes);
// The same for UTF-8, without its byte order mark. An error names the option, not the file,
// whose name may be a secret in the wrong place.
Result<std::string> read_option_text(const std::string& option, const std::string& file, std::size_t most_bytes);

}  // namespace sedge::cli
