// The thread that does all TCP I/O of one node, with Asio. Listeners and connections of any protocol run on it.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "node/io/net/pump_buffers.h"
#include "node/io/os/busy_poll.h"

namespace asio {
class io_context;
}

namespace sedge::node {

// Must outlive everything that uses it. Handlers that are still queued at the end are destroyed without running.
class NetworkThread {
  public:
    // A listener whose work could delay the nodes' own traffic, as TLS does, has another such thread.
    explicit NetworkThread(const char* name = "sedge-network");
    ~NetworkThread();
    NetworkThread(const NetworkThread&) = delete;
    NetworkThread& operator=(const NetworkThread&) = delete;

    asio::io_context& context() { return *context_; }
    // Network thread only.
    PumpBuffers& pump_buffers() { return pump_buffers_; }

    // Any thread. Tasks run on the network thread in the order in which they were posted.
    void post(std::function<void()> task);
    // Like post(), but waits for the task. Not on the network thread.
    void call(const std::function<void()>& task);

    // Shared with the event loop, which decides when both threads poll instead of sleeping.
    BusyPoll& busy_poll() { return busy_poll_; }

  private:
    void run(const char* name);

    BusyPoll busy_poll_;
    PumpBuffers pump_buffers_;
    std::unique_ptr<asio::io_context> context_;
    std::thread thread_;
};

}  // namespace sedge::node
