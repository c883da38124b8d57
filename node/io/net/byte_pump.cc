#include "node/io/net/byte_pump.h"

#include <algorithm>
#include <array>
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
constexpr std::size_t kMaxPiecesInWrite = 64;  // Asio passes on no more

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
    drop_from_backlog(backlog_bytes_);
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
    const SharedBytes piece(nullptr, bytes);
    if (!bytes.empty() && hooks_.inspect(bytes)) forward({&piece, 1});
}

// Returns how many bytes the destination has taken.
template <class Pieces, class BytesOf>
std::size_t BytePump::write(const Pieces& pieces, BytesOf bytes_of) {
    std::array<asio::const_buffer, kMaxPiecesInWrite> buffers;
    const std::size_t count = std::min(pieces.size(), buffers.size());
    for (std::size_t i = 0; i < count; ++i) {
        const ByteView bytes = std::invoke(bytes_of, pieces[i]).view();
        buffers[i] = asio::buffer(bytes.data(), bytes.size());
    }
    asio::error_code error;
    const std::size_t written =
        count == 1 ? to_.write_some(buffers.front(), error) : to_.write_some(std::span(buffers.data(), count), error);
    if (error && error != asio::error::would_block) discard_output();
    written_bytes_ += written;
    return written;
}

void BytePump::forward(std::span<const SharedBytes> pieces) {
    if (pieces.empty() || is_discarding_) return;
    std::size_t written = backlog_.empty() ? write(pieces, std::identity()) : 0;
    if (is_discarding_) return;
    for (const SharedBytes& piece : pieces) {
        const std::size_t done = std::min(written, piece.size());
        written -= done;
        if (done == piece.size()) continue;
        const SharedBytes rest = piece.part(done, piece.size() - done);
        const bool is_copy = !rest.owner();
        backlog_.push_back({is_copy ? SharedBytes::copy_of(rest.view()) : rest, is_copy});
        backlog_bytes_ += rest.size();
        if (is_copy) group_.backlog_bytes += rest.size();
    }
    if (!backlog_.empty()) wait_for_output();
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
        const std::size_t written = write(backlog_, &Piece::bytes);
        if (is_discarding_) break;
        if (written == 0) return wait_for_output();
        drop_from_backlog(written);
    }
    wait_for_input();
    end_if_done();
}

void BytePump::drop_from_backlog(std::size_t bytes) {
    backlog_bytes_ -= bytes;
    while (bytes != 0) {
        Piece& front = backlog_.front();
        const std::size_t dropped = std::min(bytes, front.bytes.size());
        bytes -= dropped;
        if (front.is_copy) group_.backlog_bytes -= dropped;
        front.bytes = front.bytes.part(dropped, front.bytes.size() - dropped);
        if (front.bytes.empty()) backlog_.pop_front();
    }
}

void BytePump::end_if_done() {
    if (!is_running_ || is_source_open_ || backlog_bytes() != 0) return;
    is_running_ = false;
    hooks_.ended();
}

}  // namespace sedge::node
