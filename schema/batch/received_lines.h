// Which lines of a batch its receiver has already, after `sedge ship` has repeated them. A link leaves them out, and a
// leader rejects a batch that begins with one. Both use this rule, so a link that is rejected makes progress.
#pragma once

#include <cstdint>
#include <functional>

#include "schema/batch/batch_assembly.h"

namespace sedge {

// Counts from the batch's first record. `has_any` tells whether the receiver has any of these bytes of the file.
std::uint32_t count_received_lines(ByteView batch, const ShippedLines& lines,
                                   const std::function<bool(const CopiedRange&)>& has_any);

}  // namespace sedge
