// Reads a password. Only its verifiers leave this process.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"
#include "schema/status.h"
#include "schema/support/scram/verifier.h"

namespace sedge::cli {

inline constexpr std::size_t kMaxPasswordBytes = 1'024;

// Reads one line of text, without its line end or a byte order mark. Spaces are part of a password.
Result<std::string> read_password_line(int fd);

// Reads standard input. On a terminal it prompts twice, and does not echo.
Result<std::string> read_password_from_stdin();

// `stored` if those are of this password, since new salts would end the user's connections. Otherwise new verifiers.
Result<std::vector<ScramVerifier>> verifiers_for(std::string_view password, const std::vector<ScramVerifier>& stored);

}  // namespace sedge::cli
