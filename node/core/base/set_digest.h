// A 64-bit hash of a set, by which two nodes check in a few bytes that they hold the same elements. It does not depend
// on the order of additions or on the machine. It is on the wire: never change the function.
#pragma once

#include <cstdint>
#include <initializer_list>

#include "schema/bytes.h"

namespace sedge::node {

class SetDigest {
  public:
    // An element is a name and some numbers.
    using Numbers = std::initializer_list<std::uint64_t>;

    void add(ByteView name, Numbers numbers) { sum_ += hash(name, numbers); }
    // Requires that the element was added.
    void remove(ByteView name, Numbers numbers) { sum_ -= hash(name, numbers); }
    std::uint64_t value() const { return sum_; }

  private:
    // FNV-1a over the name, then the SplitMix64 finalizer for each number.
    static std::uint64_t hash(ByteView name, Numbers numbers) {
        std::uint64_t state = 0xCBF29CE484222325;
        for (const std::byte each : name) state = (state ^ std::to_integer<std::uint64_t>(each)) * 0x100000001B3;
        for (const std::uint64_t each : numbers) {
            state += each + 0x9E3779B97F4A7C15;
            state = (state ^ (state >> 30U)) * 0xBF58476D1CE4E5B9;
            state = (state ^ (state >> 27U)) * 0x94D049BB133111EB;
            state ^= state >> 31U;
        }
        return state;
    }

    std::uint64_t sum_ = 0;
};

}  // namespace sedge::node
