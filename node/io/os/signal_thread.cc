#include "node/io/os/signal_thread.h"

#include <poll.h>

#include <array>
#include <utility>

namespace sedge::node {

SignalThread::SignalThread(Signals signals, std::function<void(Signals::Event)> handler)
    : signals_(std::move(signals)), handler_(std::move(handler)), thread_([this] { run(); }) {}

SignalThread::~SignalThread() {
    end_.wake();
    thread_.join();
}

void SignalThread::run() {
    while (end_.prepare_sleep()) {
        std::array<pollfd, 2> polled{{{end_.fd(), POLLIN, 0}, {signals_.fd(), POLLIN, 0}}};
        ::poll(polled.data(), polled.size(), -1);
        end_.woken(polled[0].revents != 0);
        if (const auto event = signals_.next(); event != Signals::Event::none) handler_(event);
    }
}

}  // namespace sedge::node
