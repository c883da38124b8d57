// Decides when the state is worth a write to flash.
#pragma once

#include <functional>
#include <map>

#include "client/cli/ship/engine/state.h"

namespace sedge::cli::ship {

inline constexpr const char* kNewStateAdvice =
    "; a new state file ships the current files again, or with --from end only their new lines";

class StateStore {
  public:
    using Write = std::function<Status(ByteView bytes)>;  // atomic and durable

    StateStore(State state, Write write);

    State& state() { return state_; }
    // Writes nothing if nothing has changed.
    Status save();

    void on_change() { is_due_ = true; }
    // `bytes` of the track were stored, which reach to `end` in their file.
    void on_stored(const Track& track, std::uint64_t bytes, std::uint64_t end, std::uint64_t now_ms);
    // Once for all paths. After a failure it is still due.
    Status save_if_due() { return is_due_ ? save() : Status{}; }

  private:
    State state_;
    const Write write_;
    Buffer saved_;
    bool is_due_ = false;
    std::map<std::string, std::uint64_t> unsaved_bytes_;  // by path
    std::uint64_t unsaved_since_ms_ = 0;
};

}  // namespace sedge::cli::ship
