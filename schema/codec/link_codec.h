// A link's definition as a msgpack map, as requests carry it. The mesh stores it in the same form.
#pragma once

#include "schema/links.h"
#include "schema/msgpack.h"

namespace sedge {

void write_link(MsgpackWriter& writer, const LinkDefinition& link);
// Checks only the types; see check_link().
bool read_link(MsgpackReader& reader, LinkDefinition& link);

}  // namespace sedge
