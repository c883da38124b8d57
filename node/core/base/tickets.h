// Numbers that match a response from another node, or a step that completes later, to its request.
#pragma once

#include <cstdint>

#include "node/core/base/random.h"

namespace sedge::node {

class Tickets {
  public:
    // The first ticket is random, so that a late response to an earlier incarnation matches no request of this one.
    explicit Tickets(std::uint64_t random_seed) : last_(Random(random_seed ^ kSeed).next()) {}

    std::uint64_t next() { return ++last_; }

  private:
    static constexpr std::uint64_t kSeed = 0x7469636b;
    std::uint64_t last_;
};

}  // namespace sedge::node
