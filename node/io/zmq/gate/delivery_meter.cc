#include "node/io/zmq/gate/delivery_meter.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace sedge::node {
namespace {

// The kernel does not report acknowledgements, so the meter polls, and more slowly while there are none.
constexpr std::chrono::milliseconds kMinMeasureDelay{1}, kMaxMeasureDelay{64};
// The signature and the version. libzmq adapts the rest of its output to the peer's version, so the output's scanner
// gets the peer's prefix instead of libzmq's.
constexpr std::size_t kGreetingPrefixBytes = 11;
constexpr FrameRules kAnyFrames{.frame_bytes = std::numeric_limits<std::uint32_t>::max()};

bool is_unix_socket(const StreamSocket& socket) {
    asio::error_code ignored;
    return socket.local_endpoint(ignored).protocol().family() == AF_UNIX;
}

}  // namespace

DeliveryMeter::DeliveryMeter(StreamSocket& outer, const BytePump& output, std::function<void()> on_progress)
    : outer_(outer),
      pump_(output),
      on_progress_(std::move(on_progress)),
      is_unix_socket_(is_unix_socket(outer)),
      delivered_frames_(std::make_shared<std::atomic<std::uint64_t>>(0)),
      timer_(outer.get_executor()),
      input_(kAnyFrames),
      output_(kAnyFrames),
      input_prefix_left_bytes_(kGreetingPrefixBytes),
      output_prefix_left_bytes_(kGreetingPrefixBytes) {}

void DeliveryMeter::on_input(ByteView bytes) {
    const ByteView prefix = bytes.first(std::min(bytes.size(), input_prefix_left_bytes_));
    input_prefix_left_bytes_ -= prefix.size();
    output_.scan(prefix);
    input_.scan(bytes);
}

void DeliveryMeter::on_greetings(ByteView received, ByteView sent) {
    on_input(received);
    scan_output(sent);
}

void DeliveryMeter::scan_output(ByteView bytes) {
    const std::size_t skipped = std::min(bytes.size(), output_prefix_left_bytes_);
    output_prefix_left_bytes_ -= skipped;
    output_.scan(bytes.subspan(skipped));
}

void DeliveryMeter::on_output(ByteView bytes) {
    if (is_stopped_) return;
    scan_output(bytes);
    pumped_bytes_ += bytes.size();
    add_mark();
}

void DeliveryMeter::on_subscriptions(std::uint64_t frames) {
    if (is_stopped_) return;
    subscription_frames_ = std::min(subscription_frames_ + frames, input_.message_frames());
    add_mark();
}

// Under CURVE a PONG looks like a message frame. Any other frame from the peer may be a PING that has caused one.
void DeliveryMeter::add_mark() {
    const std::uint64_t pongs = output_.is_encrypted() ? input_.message_frames() - subscription_frames_ : 0;
    if (output_.message_frames() <= pongs) return;
    marks_.push_back({pumped_bytes_, output_.message_frames() - pongs});
    schedule(kMinMeasureDelay);
}

void DeliveryMeter::schedule(std::chrono::milliseconds delay) {
    if (std::exchange(is_scheduled_, true)) return;
    timer_.expires_after(delay);
    timer_.async_wait([self = shared_from_this(), delay](asio::error_code) {
        self->is_scheduled_ = false;
        if (self->is_stopped_) return;
        const bool has_progressed = self->measure();
        if (self->marks_.empty()) return;
        self->schedule(has_progressed ? kMinMeasureDelay : std::min(2 * delay, kMaxMeasureDelay));
    });
}

bool DeliveryMeter::measure() {
    int unacknowledged_bytes = 0;
    if (!is_unix_socket_ && ::ioctl(outer_.native_handle(), SIOCOUTQ, &unacknowledged_bytes) != 0) return false;
    const std::uint64_t before = delivered_frames_->load();
    std::uint64_t frames = before;
    for (; !marks_.empty(); marks_.pop_front()) {
        if (marks_.front().bytes + static_cast<std::uint64_t>(unacknowledged_bytes) > pump_.written_bytes()) break;
        frames = std::max(frames, marks_.front().frames);
    }
    if (frames == before) return false;
    delivered_frames_->store(frames);
    on_progress_();
    return true;
}

void DeliveryMeter::stop() {
    if (std::exchange(is_stopped_, true)) return;
    measure();
    timer_.cancel();
}

}  // namespace sedge::node
