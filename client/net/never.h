// A time, in milliseconds of the steady clock, at which nothing is due. Internal to libsedge.
#pragma once

#include <cstdint>

namespace sedge {

constexpr std::uint64_t kNever = UINT64_MAX;

}  // namespace sedge
