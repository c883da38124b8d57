// Chooses the protocol version of one partition's fetches. A pure state machine; internal to libsedge.
//
// A node of release 0.1 rejects version 2. While a mesh has such a node its logs hold only batches of version 1, so a
// fetch of version 1 loses nothing. Once the mesh is upgraded, version 1 reports offsets without records as `damaged`.
// That error is therefore believed only after version 2 has been rejected once more.
#pragma once

#include <cstdint>
#include <optional>

#include "schema/ids.h"
#include "schema/status.h"

namespace sedge {

class FetchVersion {
  public:
    static constexpr std::uint64_t kFallbackMs = 10'000;

    bool is_version_2(std::uint64_t now_ms) const { return now_ms >= version_1_until_ms_; }

    // Takes the result of a fetch at `offset`. Returns true if the fetch must be repeated in the other version.
    bool must_repeat(std::uint64_t now_ms, bool was_version_2, Offset offset, ErrorCode code) {
        if (was_version_2) {
            if (code == ErrorCode::unsupported_version) version_1_until_ms_ = now_ms + kFallbackMs;
            return code == ErrorCode::unsupported_version;
        }
        if (code != ErrorCode::damaged || doubted_ == offset) return false;
        doubted_ = offset;
        version_1_until_ms_ = 0;
        return true;
    }

  private:
    std::uint64_t version_1_until_ms_ = 0;
    std::optional<Offset> doubted_;
};

}  // namespace sedge
