// The state of `sedge ship` on disk. STATE.lock and STATE.spare lie beside it.
#pragma once

#include "client/cli/descriptor.h"
#include "client/cli/ship/state.h"

namespace sedge::cli::ship {

inline constexpr const char* kNewStateAdvice =
    "; a new state file ships the current files again, or with --from end only their new lines";

class StateFile {
  public:
    // Locks and reads the file. One that does not exist has no tracks.
    Status open(const std::string& path, const std::string& topic);
    State& state() { return state_; }
    // Atomic and durable. Writes nothing if nothing has changed.
    Status save();

  private:
    Status replace_with(ByteView bytes) const;

    std::string path_;
    Descriptor lock_;
    State state_;
    Buffer saved_;
};

}  // namespace sedge::cli::ship
