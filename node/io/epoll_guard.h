// Keeps a client from ending the process by a heartbeat before its connection breaks.
//
// While a queue is full, libzmq 4.3.4 reads nothing from its connection. epoll tells of a broken one all the same; libzmq then lets go of it, and
// handles what it had read before as soon as the queue has room. A heartbeat (ZMTP PING) among that wants an answer, and an assertion fails:
// "!_io_error", in stream_engine_base.cpp. Any client may so end a node.
//
// So this program has an epoll_ctl and an epoll_wait of its own, which the dynamic linker gives to libzmq, too. They pass everything on, but a
// connection that libzmq does not read from is not said to be broken. It finds out when it reads again. Being the one place where libzmq's
// threads wait, this epoll_wait also has them take part in busy_poll.
#pragma once

namespace sedge::node {

// For what is polled from then on. Before the first zmq socket.
void guard_epoll();

}  // namespace sedge::node
