#include "node/io/net/byte_pump.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

// Above this backlog all pumps of a port make small reads, so a thousand blocked connections hold about 20 MB.
constexpr std::size_t kLargeReadsBelowBacklogBytes = 4u << 20;
constexpr std::size_t kSmallPumpReadBytes = 16u << 10;
// Below this size a copy is cheaper.
constexpr std::size_t kMinSpliceBytes = 16u << 10;
// One long run of opaque bytes is usually followed by a short header and the next run.
constexpr std::size_t kReadAfterSpliceBytes = 2u << 10;

}  // namespace

BytePump::BytePump(StreamSocket& from, StreamSocket& to, PumpGroup& group, Hooks hooks)
    : from_(from), to_(to), group_(group), hooks_(std::move(hooks)) {}

void BytePump::start(std::weak_ptr<void> owner) {
    owner_ = std::move(owner);
    is_running_ = true;
    asio::error_code ignored;
    from_.non_blocking(true, ignored);
    to_.non_blocking(true, ignored);
    wait_for_input();
}

void BytePump::finish() {
    is_source_open_ = false;
    end_if_done();
}

void BytePump::discard_output() {
    is_discarding_ = true;
    group_.backlog_bytes -= std::exchange(backlog_bytes_, 0);
    backlog_.clear();
    if (pipe_) group_.buffers.pipes.give_back(std::move(pipe_));
    wait_for_input();
}

void BytePump::stop() {
    is_running_ = false;
    discard_output();
}

// One read for each wait keeps the thread fair between connections.
void BytePump::wait_for_input() {
    if (!is_running_ || !is_source_open_ || (backlog_bytes() != 0 && !reads_ahead_)) return;
    if (std::exchange(waits_for_input_, true)) return;
    from_.async_wait(asio::socket_base::wait_read, [this, owner = owner_.lock()](asio::error_code) {
        waits_for_input_ = false;
        if (is_running_ && is_source_open_) read();
    });
}

// A failed splice falls back to a plain read, which reports the end of the source and skips TCP's urgent data.
void BytePump::read() {
    const std::size_t allowance = hooks_.allowance();
    if (allowance == 0) return;
    const bool follows_splice = has_spliced_;
    const std::size_t opaque_bytes = hooks_.opaque_bytes();
    has_spliced_ = opaque_bytes >= kMinSpliceBytes && splice(std::min(allowance, opaque_bytes));
    if (!has_spliced_) copy(follows_splice ? std::min(allowance, opaque_bytes + kReadAfterSpliceBytes) : allowance);
    wait_for_input();
}

bool BytePump::splice(std::size_t max_bytes) {
    if (reads_ahead_ || is_discarding_ || !backlog_.empty()) return false;
    pipe_ = group_.buffers.pipes.borrow();
    if (!pipe_) return false;
    const std::size_t size = pipe_->fill(from_.native_handle(), std::min(max_bytes, PipePool::kPipeBytes));
    if (size != 0 && hooks_.count(size)) {
        drain_pipe();
    } else if (pipe_) {
        group_.buffers.pipes.give_back(std::move(pipe_));
    }
    end_if_done();
    return size != 0;
}

void BytePump::drain_pipe() {
    if (!pipe_) return;
    const std::size_t piped_bytes = pipe_->size();
    if (!pipe_->drain(to_.native_handle())) return discard_output();
    written_bytes_ += piped_bytes - pipe_->size();
    if (pipe_->size() != 0) return wait_for_output();
    group_.buffers.pipes.give_back(std::move(pipe_));
}

void BytePump::copy(std::size_t max_bytes) {
    PumpBuffers::Scratch& scratch = *group_.buffers.scratch;
    if (group_.backlog_bytes >= kLargeReadsBelowBacklogBytes) max_bytes = std::min(max_bytes, kSmallPumpReadBytes);
    asio::error_code error;
    const ByteView bytes(scratch.data(), from_.read_some(asio::buffer(scratch, max_bytes), error));
    if (error && error != asio::error::would_block) return finish();
    if (!bytes.empty() && hooks_.inspect(bytes)) forward(bytes);
}

void BytePump::forward(ByteView bytes) {
    if (backlog_.empty() && !is_discarding_) bytes = bytes.subspan(write(bytes));
    if (bytes.empty() || is_discarding_) return;
    backlog_.emplace_back(bytes.begin(), bytes.end());
    backlog_bytes_ += bytes.size();
    group_.backlog_bytes += bytes.size();
    wait_for_output();
}

void BytePump::wait_for_output() {
    if (std::exchange(waits_for_output_, true)) return;
    to_.async_wait(asio::socket_base::wait_write, [this, owner = owner_.lock()](asio::error_code) {
        waits_for_output_ = false;
        write_backlog();
    });
}

void BytePump::write_backlog() {
    drain_pipe();
    while (!backlog_.empty()) {
        const std::size_t written = write(ByteView(backlog_.front()).subspan(front_written_bytes_));
        if (is_discarding_) break;
        backlog_bytes_ -= written;
        group_.backlog_bytes -= written;
        front_written_bytes_ += written;
        if (front_written_bytes_ < backlog_.front().size()) return wait_for_output();
        backlog_.pop_front();
        front_written_bytes_ = 0;
    }
    wait_for_input();
    end_if_done();
}

std::size_t BytePump::write(ByteView bytes) {
    asio::error_code error;
    const std::size_t written = to_.write_some(asio::buffer(bytes.data(), bytes.size()), error);
    if (error && error != asio::error::would_block) discard_output();
    written_bytes_ += written;
    return written;
}

void BytePump::end_if_done() {
    if (!is_running_ || is_source_open_ || backlog_bytes() != 0) return;
    is_running_ = false;
    hooks_.ended();
}

}  // namespace sedge::node
