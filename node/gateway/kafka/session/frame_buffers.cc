#include "node/gateway/kafka/session/frame_buffers.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "node/gateway/kafka/codec/big_endian.h"

namespace sedge::gateway::kafka {

std::optional<std::int64_t> FrameInput::next_size() const {
    if (!large_.empty()) return std::ssize(large_);
    if (end_ - begin_ < kLengthBytes) return std::nullopt;
    return load_be(small_, begin_, kLengthBytes);
}

bool FrameInput::needs_room() const {
    return large_.empty() && !is_lent_ && std::cmp_greater(next_size().value_or(0), small_.size() - kLengthBytes);
}

void FrameInput::make_room() {
    large_.resize(static_cast<std::size_t>(next_size().value_or(0)));
    large_filled_ = end_ - begin_ - kLengthBytes;
    std::memcpy(large_.data(), small_.data() + begin_ + kLengthBytes, large_filled_);
    begin_ = end_ = 0;
}

MutableBytes FrameInput::space() {
    if (has_frame() || needs_room()) return {};
    is_lent_ = true;
    if (!large_.empty()) return MutableBytes(large_).subspan(large_filled_);
    std::memmove(small_.data(), small_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
    return MutableBytes(small_).subspan(end_);
}

void FrameInput::on_filled(std::size_t bytes) {
    is_lent_ = false;
    (large_.empty() ? end_ : large_filled_) += bytes;
}

bool FrameInput::has_frame() const {
    if (!large_.empty()) return large_filled_ == large_.size();
    const std::int64_t size = next_size().value_or(-1);
    return size >= 0 && std::cmp_less_equal(size, end_ - begin_ - kLengthBytes);
}

ByteView FrameInput::frame() const {
    if (!large_.empty()) return large_;
    return ByteView(small_).subspan(begin_ + kLengthBytes, static_cast<std::size_t>(next_size().value_or(0)));
}

Buffer FrameInput::take_frame() {
    if (!large_.empty()) return std::exchange(large_, {});
    const ByteView bytes = frame();
    begin_ += kLengthBytes + bytes.size();
    return {bytes.begin(), bytes.end()};
}

// Small responses share one write. The first buffer may be being written, and so must not grow.
void FrameOutput::push(Buffer frame) {
    if (frame.empty()) return;
    bytes_ += frame.size();
    if (frames_.size() > 1 && frames_.back().size() + frame.size() <= kafka_limits::kSmallBytes) {
        frames_.back().insert(frames_.back().end(), frame.begin(), frame.end());
    } else {
        frames_.push_back(std::move(frame));
    }
}

void FrameOutput::on_written(std::size_t bytes) {
    written_ += bytes;
    if (written_ < frames_.front().size()) return;
    bytes_ -= std::exchange(written_, 0);
    frames_.pop_front();
}

}  // namespace sedge::gateway::kafka
