#include "node/io/net/byte_pump.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

// Above this backlog all pumps of a port make small reads, so a thousand blocked connections hold about 20 MB.
constexpr std::size_t kLargeReadsBelowBacklogBytes = 4u << 20;
constexpr std::size_t kSmallPumpReadBytes = 16u << 10;

}  // namespace

BytePump::BytePump(StreamSocket& from, StreamSocket& to, PumpMemory& memory, Hooks hooks, bool reads_ahead)
    : from_(from), to_(to), memory_(memory), hooks_(std::move(hooks)), reads_ahead_(reads_ahead) {}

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
    memory_.backlog_bytes -= std::exchange(backlog_bytes_, 0);
    backlog_.clear();
    wait_for_input();
}

void BytePump::stop() {
    is_running_ = false;
    discard_output();
}

// One read for each wait keeps the thread fair between connections.
void BytePump::wait_for_input() {
    if (!is_running_ || !is_source_open_ || (backlog_bytes_ != 0 && !reads_ahead_)) return;
    if (std::exchange(waits_for_input_, true)) return;
    from_.async_wait(asio::socket_base::wait_read, [this, owner = owner_.lock()](asio::error_code) {
        waits_for_input_ = false;
        if (is_running_ && is_source_open_) read();
    });
}

void BytePump::read() {
    const bool has_room = memory_.backlog_bytes < kLargeReadsBelowBacklogBytes;
    const std::size_t size = std::min(hooks_.allowance(), has_room ? PumpMemory::kReadBytes : kSmallPumpReadBytes);
    if (size == 0) return;
    asio::error_code error;
    const ByteView bytes(memory_.scratch.get(), from_.read_some(asio::buffer(memory_.scratch.get(), size), error));
    if (error && error != asio::error::would_block) return finish();
    if (!bytes.empty() && hooks_.inspect(bytes)) forward(bytes);
    wait_for_input();
}

void BytePump::forward(ByteView bytes) {
    if (backlog_.empty() && !is_discarding_) bytes = bytes.subspan(write(bytes));
    if (bytes.empty() || is_discarding_) return;
    backlog_.emplace_back(bytes.begin(), bytes.end());
    backlog_bytes_ += bytes.size();
    memory_.backlog_bytes += bytes.size();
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
    while (!backlog_.empty()) {
        const std::size_t written = write(ByteView(backlog_.front()).subspan(front_written_bytes_));
        if (is_discarding_) break;
        backlog_bytes_ -= written;
        memory_.backlog_bytes -= written;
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
    return written;
}

void BytePump::end_if_done() {
    if (!is_running_ || is_source_open_ || !backlog_.empty()) return;
    is_running_ = false;
    hooks_.ended();
}

}  // namespace sedge::node
