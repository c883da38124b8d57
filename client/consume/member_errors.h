// The errors of GroupConsumer::trouble() that do not pass by waiting.
#pragma once

#include "schema/status.h"

namespace sedge {

// Transient failures have other codes, and so has everything that a partition's reader tells as a problem.
inline bool ends_membership(ErrorCode code) {
    return code == ErrorCode::bad_request || code == ErrorCode::unknown_api || code == ErrorCode::unsupported_version ||
           code == ErrorCode::not_authorized || code == ErrorCode::inconsistent_protocol || code == ErrorCode::fenced;
}

}  // namespace sedge
