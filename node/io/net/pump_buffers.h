// The buffers that all BytePumps of a network thread share, so that an idle connection holds none.
#pragma once

#include <array>
#include <cstddef>
#include <memory>

#include "node/io/net/pipe_pool.h"

namespace sedge::node {

struct PumpBuffers {
    using Scratch = std::array<std::byte, 256u << 10>;

    // Not initialised, so that only the pages in use become resident.
    std::unique_ptr<Scratch> scratch = std::make_unique_for_overwrite<Scratch>();
    PipePool pipes;
};

}  // namespace sedge::node
