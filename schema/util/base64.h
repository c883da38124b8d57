// Bytes as text, where JSON has none (RFC 4648, with padding).
#pragma once

#include <string>

#include "schema/bytes.h"

namespace sedge {

std::string to_base64(ByteView bytes);

}  // namespace sedge
