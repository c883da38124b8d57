// The two clocks of the command line, in milliseconds.
#pragma once

#include <chrono>
#include <cstdint>

namespace sedge::cli {

template <class Clock>
std::uint64_t milliseconds_of() {
    const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now().time_since_epoch());
    return static_cast<std::uint64_t>(since.count());
}

inline std::uint64_t monotonic_ms() { return milliseconds_of<std::chrono::steady_clock>(); }
inline std::uint64_t unix_time_ms() { return milliseconds_of<std::chrono::system_clock>(); }

}  // namespace sedge::cli
