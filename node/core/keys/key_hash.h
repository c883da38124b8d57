// SipHash-2-4 with a result of 128 bits (Aumasson and Bernstein, 2012). Compaction takes two keys with the same hash
// for the same key, so a producer must not be able to construct such a pair.
#pragma once

#include <cstdint>

#include "schema/bytes.h"

namespace sedge::node {

struct KeyHash {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    bool operator==(const KeyHash&) const = default;
};

KeyHash hash_key(const KeyHash& secret, ByteView key);

}  // namespace sedge::node
