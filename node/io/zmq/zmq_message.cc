#include "node/io/zmq/zmq_message.h"

#include <cerrno>
#include <cstring>
#include <utility>

namespace sedge::node {
namespace {

struct Lent {
    SharedBytes bytes;
    std::shared_ptr<void> keepalive;
};

extern "C" void give_back(void*, void* hint) { const std::unique_ptr<Lent> owner(static_cast<Lent*>(hint)); }

MutableBytes view_of(zmq::message_t& message) { return {message.data<std::byte>(), message.size()}; }

// Small messages lie one behind the other in libzmq's read buffer, which another processor has written.
void prefetch_behind(const zmq::message_t& frame) {
    constexpr std::uintptr_t kLineBytes = 64, kLines = 4;
    const auto end = reinterpret_cast<std::uintptr_t>(frame.data()) + frame.size();
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the address may lie outside the buffer, and is never read
    for (std::uintptr_t i = 1; i <= kLines; ++i) __builtin_prefetch(reinterpret_cast<const void*>(end + i * kLineBytes));
}

zmq::message_t lend(SharedBytes bytes, std::shared_ptr<void> keepalive) {
    const ByteView view = bytes.view();
    auto lent = std::make_unique<Lent>(Lent{std::move(bytes), std::move(keepalive)});
    // zmq does not write to a message that it sends.
    zmq::message_t message(const_cast<std::byte*>(view.data()), view.size(), give_back, lent.get());
    static_cast<void>(lent.release());  // give_back owns it now
    return message;
}

}  // namespace

bool ZmqInbound::is_from_req_socket() const {
    const char* type = count_ == 0 ? nullptr : zmq_msg_gets(frames_[0].handle(), "Socket-Type");
    return type != nullptr && std::strcmp(type, "REQ") == 0;
}

void ZmqInbound::drop_front(std::size_t frames) {
    const std::size_t kept = std::exchange(count_, 0) - frames;
    total_bytes_ = 0;
    while (count_ < kept) {
        next_slot().move(frames_[count_ + frames]);
        accept();
    }
}

void ZmqInbound::replace(std::size_t frame, ByteView bytes) {
    frames_[frame].rebuild(bytes.data(), bytes.size());
    total_bytes_ = total_bytes_ - views_[frame].size() + bytes.size();
    views_[frame] = view_of(frames_[frame]);
}

bool ZmqInbound::expand(const std::vector<ByteView>& frames, std::size_t kept_bytes) {
    if (frames.empty() || frames.size() > (count_ == 1 ? frames_.size() : 1)) return false;
    Buffer first(views_[0].begin(), views_[0].begin() + static_cast<std::ptrdiff_t>(kept_bytes));
    first.insert(first.end(), frames[0].begin(), frames[0].end());
    replace(0, first);
    for (std::size_t i = 1; i < frames.size(); ++i) {
        next_slot().rebuild(frames[i].data(), frames[i].size());
        accept();
    }
    return true;
}

void ZmqInbound::accept() {
    views_[count_] = view_of(frames_[count_]);
    total_bytes_ += views_[count_].size();
    ++count_;
}

void ZmqInbound::clear() {
    for (std::size_t i = 0; i < count_; ++i) {
        if (shared_[i].owner()) shared_[i] = {};
        // Receiving into a slot closes what it held, but no message may ever reach this one again.
        if (views_[i].size() > kCopyBytes) frames_[i].rebuild();
    }
    count_ = 0;
    total_bytes_ = 0;
}

SharedBytes ZmqInbound::share(std::size_t frame) {
    SharedBytes& shared = shared_[frame];
    if (shared.owner()) return shared;
    if (views_[frame].size() <= kCopyBytes) {
        const auto copy = std::make_shared<Buffer>(views_[frame].begin(), views_[frame].end());
        views_[frame] = *copy;
        shared = SharedBytes(copy, *copy);
    } else {
        const auto owner = std::make_shared<zmq::message_t>(std::move(frames_[frame]));
        views_[frame] = view_of(*owner);
        shared = SharedBytes(owner, views_[frame]);
    }
    return shared;
}

bool receive_frame(zmq::socket_t& socket, zmq::message_t& frame, FrameQueue* ahead) {
    if (ahead != nullptr && !ahead->empty()) {
        frame = std::move(ahead->front());
        ahead->pop_front();
        return true;
    }
    while (true) {
        try {
            return socket.recv(frame, zmq::recv_flags::dontwait).has_value();
        } catch (const zmq::error_t& error) {
            if (error.num() != EINTR) throw;
        }
    }
}

MessageSize receive_message(zmq::socket_t& socket, ZmqInbound& message, FrameQueue* ahead) {
    message.clear();
    MessageSize size;
    zmq::message_t excess;
    for (bool more = true; more;) {
        const bool has_room = message.frames() < limits::kMaxFramesPerMessage;
        zmq::message_t& frame = has_room ? message.next_slot() : excess;
        if (!receive_frame(socket, frame, ahead)) break;  // only before the first frame: libzmq delivers whole messages
        more = frame.more();
        size.bytes += frame.size();
        ++size.frames;
        prefetch_behind(frame);
        if (has_room) message.accept();
    }
    return size;
}

bool send_message(zmq::socket_t& socket, Buffer header, bool share_header, std::vector<SharedBytes> body,
                  const std::shared_ptr<void>& receipt) {
    const auto send = [&](zmq::message_t frame, bool is_last) {
        const auto more = is_last ? zmq::send_flags::none : zmq::send_flags::sndmore;
        return socket.send(frame, zmq::send_flags::dontwait | more).has_value();
    };
    bool is_sent = send(share_header ? lend(SharedBytes::take(std::move(header)), receipt) : zmq::message_t(header.data(), header.size()),
                        body.empty());
    for (std::size_t i = 0; is_sent && i < body.size(); ++i) is_sent = send(lend(std::move(body[i]), receipt), i + 1 == body.size());
    return is_sent;
}

}  // namespace sedge::node
