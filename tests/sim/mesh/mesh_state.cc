#include "tests/sim/mesh/mesh_state.h"

#include <cstdio>

namespace sedge::sim {

void MeshState::note(const std::string& what) {
    if (options.verbose) std::printf("%10.3f ms  %s\n", static_cast<double>(clock.now_us()) / 1000.0, what.c_str());
}

void MeshState::mark(std::string_view what, std::uint64_t by) {
    const auto found = marks.find(what);
    if (found != marks.end())
        found->second += by;
    else
        marks.emplace(what, by);
}

}  // namespace sedge::sim
