// Which answers mean that another node may lead the partition now. Internal to libsedge.
#pragma once

#include <cstdint>

#include "schema/status.h"

namespace sedge {

// A partition has its next leader in tenths of a second: no reason to wait for much longer than that.
constexpr std::uint32_t kLongestLeaderPauseMs = 100;

// Then the leader is looked up again, and the request is repeated soon rather than after the usual growing pause.
inline bool may_have_new_leader(ErrorCode code) { return code == ErrorCode::not_leader || code == ErrorCode::unconfirmed; }

}  // namespace sedge
