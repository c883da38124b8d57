// An offset in a file, with a checksum of the bytes just before it. It is the `next` of a cursor.
#pragma once

#include <cstdint>
#include <string_view>

#include "schema/batch/crc32c.h"

namespace sedge::cli::ship {

inline constexpr std::size_t kHeadBytes = 256;

struct Mark {
    static constexpr unsigned kChecksumBits = 20;
    static constexpr std::size_t kCheckedBytes = 256;
    static constexpr std::uint64_t kMaxOffset = INT64_MAX >> kChecksumBits;

    std::uint64_t value = 0;

    static Mark of(std::uint64_t offset, std::string_view before = {}) {
        return {(offset << kChecksumBits) | (crc32c(as_bytes(before)) >> (32 - kChecksumBits))};
    }
    std::uint64_t offset() const { return value >> kChecksumBits; }
    // The same place in a file that lacks the first `bytes`.
    Mark without_first(std::uint64_t bytes) const { return {value - (bytes << kChecksumBits)}; }
    bool operator==(const Mark&) const = default;
};

}  // namespace sedge::cli::ship
