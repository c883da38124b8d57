// Keeps a client from ending the process by a heartbeat before its connection breaks.
//
// While a queue is full, libzmq 4.3.4 reads nothing from its connection. epoll tells of a broken one all the same; libzmq then lets go of it, and
// handles what it had read before as soon as the queue has room. A heartbeat (ZMTP PING) among that wants an answer, and an assertion fails:
// "!_io_error", in stream_engine_base.cpp. Any client may so end a node.
//
// So libzmq gets these two (zmq_hooks). They do what the system's do, but a connection that libzmq does not read from is not said to be broken. It
// finds out when it reads again.
#pragma once

#include <sys/epoll.h>

namespace sedge::node {

int guarded_epoll_ctl(int epoll, int operation, int fd, epoll_event* event);
int guarded_epoll_wait(int epoll, epoll_event* events, int most, int timeout_ms);

}  // namespace sedge::node
