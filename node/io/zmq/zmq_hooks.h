// Where libzmq's threads pass through code of ours. It has no option for what epoll_guard, receive_budget and busy_poll do, so this program has an
// epoll_ctl, an epoll_wait and a recv of its own, which the dynamic linker gives to libzmq, too. They pass everything on to the kernel. The stories
// of fault 20 fail if another libzmq should get around them.
#pragma once

#include <memory>

#include "node/io/zmq/receive_budget.h"

namespace sedge::node {

// The connections that libzmq accepts from `listen_fd`, and those that its context makes afterwards, are read as `budget` allows. Before zmq_bind,
// in a context that has one I/O thread and listens nowhere else. Any thread.
void read_within_budget(int listen_fd, std::shared_ptr<ReceiveBudget> budget);

}  // namespace sedge::node
