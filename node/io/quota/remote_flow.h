// Applies a user's byte rate to a connection that runs on another thread than the network thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "node/io/net/network_thread.h"

namespace sedge::node {

class Throttle;

// One direction of one connection. Only on the thread `home`. Before `home` is destroyed, its flows must be, and the
// network thread must have run the tasks that they have posted.
class RemoteFlow {
  public:
    RemoteFlow(NetworkThread& network, NetworkThread& home, std::shared_ptr<Throttle> throttle);
    ~RemoteFlow();
    RemoteFlow(const RemoteFlow&) = delete;
    RemoteFlow& operator=(const RemoteFlow&) = delete;

    // Calls `done` on the home thread when the rate allows these bytes. One charge at a time. `done` may be dropped on
    // either thread, so it must not own the connection.
    void charge(std::size_t bytes, std::function<void()> done);

  private:
    struct Account;

    NetworkThread& network_;
    const std::shared_ptr<Account> account_;
};

}  // namespace sedge::node
