#include "node/core/base/frames.h"

#include <algorithm>
#include <utility>

#include "schema/record_batch.h"

namespace sedge::node {
namespace {

SharedBytes join(std::vector<SharedBytes> frames) {
    if (frames.size() == 1) return std::move(frames.front());
    Buffer all;
    for (const SharedBytes& each : frames) all.insert(all.end(), each.view().begin(), each.view().end());
    return SharedBytes::take(std::move(all));
}

}  // namespace

std::vector<SharedBytes> join_frames(std::vector<SharedBytes> frames, std::size_t most) {
    if (frames.size() <= most) return frames;
    std::size_t total_bytes = 0;
    for (const SharedBytes& each : frames) total_bytes += each.size();
    // Each closed frame has more than its share of all bytes: so there are fewer than `most`, beside the one that is still open.
    const std::size_t close_at_bytes = std::max(total_bytes / most + 1, kFrameWorthBytes);

    std::vector<SharedBytes> out, open;
    std::size_t open_bytes = 0;
    for (SharedBytes& frame : frames) {
        open_bytes += frame.size();
        open.push_back(std::move(frame));
        if (open_bytes < close_at_bytes) continue;
        out.push_back(join(std::exchange(open, {})));
        open_bytes = 0;
    }
    if (!open.empty()) out.push_back(join(std::move(open)));
    return out;
}

Offset end_of_batches(Offset from, const std::vector<SharedBytes>& batches) {
    for (const SharedBytes& frame : batches) {
        for (ByteView rest = frame.view(); !rest.empty();) {
            const auto header = read_batch_header(rest);
            if (!header.ok()) return from;
            from = header->end_offset();
            rest = rest.subspan(header->size_bytes);
        }
    }
    return from;
}

}  // namespace sedge::node
