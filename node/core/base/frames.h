// Record batches as frames of a message, which may have limits::kMaxFramesPerMessage of them.
#pragma once

#include <cstddef>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/limits.h"

namespace sedge::node {

inline constexpr std::size_t kMaxRequestFrames = 2;  // a header, and a batch behind it
// Of an answer to a client: before them may stand its header, and between nodes an envelope.
inline constexpr std::size_t kMaxBodyFrames = limits::kMaxFramesPerMessage - 2;

// A batch of so many bytes is worth a frame of its own. To copy a smaller one beside its neighbours is cheaper.
inline constexpr std::size_t kFrameWorthBytes = 16u << 10;

// The same bytes in at most `most` frames, which is at least 1. Copies only where there are more: small frames join their neighbours.
std::vector<SharedBytes> join_frames(std::vector<SharedBytes> frames, std::size_t most);

// Of a read; its batches are verified and without gaps.
Offset end_of_batches(Offset from, const std::vector<SharedBytes>& batches);

}  // namespace sedge::node
