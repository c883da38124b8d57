#include "node/io/zmq/gate/gate_mailbox.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace sedge::node {

GateMailbox::GateMailbox() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (!fd_.is_open()) throw std::system_error(errno, std::generic_category(), "eventfd");
}

std::vector<GateMailbox::Arrival> GateMailbox::take_arrivals() {
    const std::lock_guard lock(mutex_);
    eventfd_t count = 0;
    if (has_news_.exchange(false)) ::eventfd_read(fd_.get(), &count);
    return std::exchange(arrivals_, {});
}

bool GateMailbox::add_credit(Credit credit) {
    const std::lock_guard lock(mutex_);
    credits_.push_back(credit);
    return std::exchange(wants_wake_, false);
}

GateStatistics GateMailbox::statistics() const {
    const std::lock_guard lock(mutex_);
    return statistics_;
}

void GateMailbox::wait_until_all_closed(std::chrono::steady_clock::time_point deadline) {
    std::unique_lock lock(mutex_);
    all_closed_.wait_until(lock, deadline, [this] { return statistics_.open == 0; });
}

void GateMailbox::add_arrival(Arrival arrival) {
    {
        const std::lock_guard lock(mutex_);
        arrivals_.push_back(std::move(arrival));
    }
    wake_event_loop();
}

void GateMailbox::wake_event_loop() {
    const std::lock_guard lock(mutex_);
    if (!has_news_.exchange(true)) ::eventfd_write(fd_.get(), 1);
}

void GateMailbox::take_credits(std::vector<Credit>& credits, bool wants_wake) {
    credits.clear();
    const std::lock_guard lock(mutex_);
    credits.swap(credits_);
    wants_wake_ = wants_wake;
}

void GateMailbox::publish(const GateStatistics& statistics) {
    const std::lock_guard lock(mutex_);
    statistics_ = statistics;
    if (statistics_.open == 0) all_closed_.notify_all();
}

}  // namespace sedge::node
