"""One handshake with a node, and how it ends."""

import zmq
import zmq.utils.monitor

from .node import PATIENCE_S

PORTS = {"client": (0, zmq.DEALER), "peer": (1, zmq.DEALER), "stream": (2, zmq.SUB)}
MISMATCH = (zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL, zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH)
UNKNOWN_KEY = (zmq.EVENT_HANDSHAKE_FAILED_AUTH, 400)
SUCCEEDED = (zmq.EVENT_HANDSHAKE_SUCCEEDED, 0)
OUTCOMES = MISMATCH[0] | UNKNOWN_KEY[0] | SUCCEEDED[0] | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL


def handshake(endpoint, keys, socket_type=zmq.DEALER):
    """The outcome of one handshake, as the monitor's (event, value)."""
    with zmq.Context() as context, context.socket(socket_type) as socket:
        socket.linger, socket.reconnect_ivl = 0, 3_600_000
        if keys:
            keys.secure(socket)
        with socket.get_monitor_socket(OUTCOMES) as monitor:
            socket.connect(endpoint)
            assert monitor.poll(PATIENCE_S * 1000)
            event = zmq.utils.monitor.recv_monitor_message(monitor)
            socket.disable_monitor()
        return event["event"], event["value"]


def handshake_at(node, port, keys):
    distance, socket_type = PORTS[port]
    return handshake(f"tcp://127.0.0.1:{node.port + distance}", keys, socket_type)


def is_hang_up(outcome):
    return outcome[0] == zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
