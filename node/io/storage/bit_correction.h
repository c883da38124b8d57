// Corrects one flipped bit through the CRC-32C that covers it (docs/design/storage.md, "Damage").
//
// Every bit of a message changes its checksum in another way, so the difference of the checksums names the bit. Two
// flipped bits are never taken for one. Worse damage is, with a probability of the message's bits divided by 2^32.
// The journal therefore corrects only its headers and its own state, and never the bodies of batches.
#pragma once

#include <cstdint>

#include "schema/bytes.h"

namespace sedge::node {

// `difference`: the checksum that `bytes` have, XOR the one that they should have. True if a flip of one of their bits
// explains it; that bit is then restored. `bytes` may be the end of a longer message.
bool correct_bit(MutableBytes bytes, std::uint32_t difference);

// Warns once in the life of the process. Any thread.
void log_corrected_bit();

}  // namespace sedge::node
