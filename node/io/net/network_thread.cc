#include "node/io/net/network_thread.h"

#include <pthread.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <csignal>
#include <future>
#include <utility>

namespace sedge::node {

NetworkThread::NetworkThread(const char* name)
    : context_(std::make_unique<asio::io_context>(1)), thread_([this, name] { run(name); }) {}

NetworkThread::~NetworkThread() {
    post([this] { context_->stop(); });
    thread_.join();
}

void NetworkThread::post(std::function<void()> task) { asio::post(*context_, std::move(task)); }

void NetworkThread::call(const std::function<void()>& task) {
    const auto done = std::make_shared<std::promise<void>>();
    const std::future<void> finished = done->get_future();
    post([&task, done] {
        task();
        done->set_value();
    });
    finished.wait();
}

void NetworkThread::run(const char* name) {
    constexpr int kForever = -1;
    ::pthread_setname_np(::pthread_self(), name);
    // splice() has no MSG_NOSIGNAL.
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    const auto keep_running = asio::make_work_guard(*context_);
    while (!context_->stopped()) {
        busy_poll_.wait(kForever, [this](int timeout_ms) {
            return static_cast<int>(timeout_ms == 0 ? context_->poll_one() : context_->run_one());
        });
    }
}

}  // namespace sedge::node
