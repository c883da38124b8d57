// Internal to libsedge and the sedge command.
#pragma once

#include <zmq.hpp>

#include "client/client_keys.h"

namespace sedge {

// The bytes that CURVE adds to each frame. libzmq counts them toward ZMQ_MAXMSGSIZE.
inline constexpr int kCurveFrameOverheadBytes = 33;

// Call before connect().
inline void make_curve_client(zmq::socket_t& socket, const ClientKeys& keys) {
    socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(keys.mesh_key));
    socket.set(zmq::sockopt::curve_publickey, zmq::buffer(keys.public_key));
    socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(keys.secret_key));
}

}  // namespace sedge
