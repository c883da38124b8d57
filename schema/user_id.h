// What tells a user from an earlier or later one of the same name.
#pragma once

#include <cstdint>

namespace sedge {

// Drawn when the user is added. It does not outlive its mesh: a restored user gets a new one.
using UserId = std::uint64_t;

inline constexpr UserId kUnknownUserId = 0;
// Of every user that a node of release 0.2 or 0.3 has added, or has changed since.
inline constexpr UserId kUnnumberedUser = 1;
inline constexpr UserId kLowestUserId = 2;

// Whether the user who has the name now can be the one who had the id `earlier`.
constexpr bool may_be_same_user(UserId earlier, UserId present) {
    return earlier == present || earlier == kUnknownUserId || present == kUnnumberedUser;
}

}  // namespace sedge
