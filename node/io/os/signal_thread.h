// Waits for the process's signals on a thread of its own, so that nothing else needs to know about them.
#pragma once

#include <functional>
#include <thread>

#include "node/io/os/signals.h"
#include "node/io/os/waker.h"

namespace sedge::node {

class SignalThread {
  public:
    // Calls `handler` on the new thread for each signal, until the object is destroyed.
    SignalThread(Signals signals, std::function<void(Signals::Event)> handler);
    ~SignalThread();
    SignalThread(const SignalThread&) = delete;
    SignalThread& operator=(const SignalThread&) = delete;

  private:
    void run();

    Signals signals_;
    const std::function<void(Signals::Event)> handler_;
    Waker end_;
    std::thread thread_;
};

}  // namespace sedge::node
