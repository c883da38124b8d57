// The fast path for produce requests. A client that does not batch sends one header for each record, and msgpack-c's
// parser would add more than 5 % to the cost of such a request (docs/design/hot-paths.md). Internal to schema/.
#pragma once

#include "schema/bytes.h"
#include "schema/request.h"

namespace sedge {

// Decodes a valid produce request whose fields are in their usual form, exactly as the general decoder would.
// Returns false for everything else, such as record headers, unknown fields and all errors; `request` is then
// unspecified.
bool decode_usual_produce(ByteView frame, Request& request);

}  // namespace sedge
