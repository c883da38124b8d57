// The frames of one message to a peer. Copies share the bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <utility>

#include "schema/bytes.h"

namespace sedge::gateway {

class OutgoingMessage {
  public:
    explicit OutgoingMessage(std::span<const ByteView> frames) : frames_(frames.size()) {
        std::size_t size = frames_ * sizeof(End);
        for (const ByteView each : frames) size += each.size();
        Buffer bytes;
        bytes.reserve(size);
        bytes.resize(frames_ * sizeof(End));
        for (std::size_t i = 0; i < frames_; ++i) {
            bytes.insert(bytes.end(), frames[i].begin(), frames[i].end());
            const auto end = static_cast<End>(bytes.size());
            std::memcpy(&bytes[i * sizeof(End)], &end, sizeof end);
        }
        bytes_ = SharedBytes::take(std::move(bytes));
    }

    std::size_t frames() const { return frames_; }
    ByteView frame(std::size_t index) const { return bytes_.view().subspan(begin_of(index), size_of(index)); }
    SharedBytes share(std::size_t index) const { return bytes_.part(begin_of(index), size_of(index)); }
    std::size_t size_bytes() const { return bytes_.size() - begin_of(0); }
    // The memory that the message needs while it is queued.
    std::size_t cost_bytes() const { return size_bytes() + kOverheadBytes + (frames_ - 1) / 2 * kOverheadBytes; }
    // A copy that keeps `mark` alive until its frames have left.
    OutgoingMessage with_mark(std::shared_ptr<const void> mark) const {
        OutgoingMessage copy = *this;
        copy.bytes_ = {std::make_shared<std::pair<SharedBytes, std::shared_ptr<const void>>>(bytes_, std::move(mark)),
                       bytes_.view()};
        return copy;
    }

  private:
    using End = std::uint32_t;
    static constexpr std::size_t kOverheadBytes = 384;  // of two frames

    std::size_t size_of(std::size_t index) const { return begin_of(index + 1) - begin_of(index); }
    std::size_t begin_of(std::size_t index) const {
        if (index == 0) return frames_ * sizeof(End);
        End end = 0;
        std::memcpy(&end, &bytes_.view()[(index - 1) * sizeof(End)], sizeof end);
        return end;
    }

    std::size_t frames_;
    SharedBytes bytes_;  // where each frame ends, and then the frames
};

}  // namespace sedge::gateway
