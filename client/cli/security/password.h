// Turns a password into what the mesh stores of it. The password itself never leaves this process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"
#include "schema/status.h"

namespace sedge::cli {

inline constexpr std::size_t kMaxPasswordBytes = 1'024;

// Reads one line of text, without its line end or a byte order mark. Spaces are part of a password.
Result<std::string> read_password_line(int fd);

// Reads standard input. On a terminal it prompts twice, and does not echo.
Result<std::string> read_password_from_stdin();

// RFC 5802, section 3. As in Kafka, the password's UTF-8 bytes are hashed without SASLprep.
Result<ScramVerifier> derive_verifier(std::string_view password, ScramMechanism mechanism, ByteView salt,
                                      std::uint32_t iterations);

// A verifier for each mechanism, with random salts.
Result<std::vector<ScramVerifier>> derive_verifiers(std::string_view password);

}  // namespace sedge::cli
