"""A packet capture at the switch of a Net."""

import collections
import socket
import struct

ETH_P_ALL, ETH_P_IP = 0x0003, 0x0800
SO_RCVBUFFORCE, SOL_PACKET, PACKET_STATISTICS = 33, 263, 6
BUFFER_BYTES = 256 << 20


class Capture:
    """The kernel buffers every packet from now until finish(), so no thread has to keep up with the traffic."""

    def __init__(self, net):
        with net.at_switch():
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES)
        self.socket.setblocking(False)

    def finish(self):
        """The payloads that entered the switch, joined by (source, destination). Each of the two is (host, port)."""
        flows = collections.defaultdict(bytearray)
        with self.socket:
            packets, dropped = struct.unpack("II", self.socket.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
            assert dropped == 0, "the capture is incomplete"
            for _ in range(packets):
                packet, (interface, protocol, kind, *_) = self.socket.recvfrom(1 << 19)
                if protocol == ETH_P_IP and kind != socket.PACKET_OUTGOING and interface != "br0":
                    ends, payload = _parse(packet)
                    flows[ends] += payload
        return flows


def _parse(packet):
    """Whatever is not TCP has port 0."""
    source, destination = socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])
    segment = packet[(packet[0] & 0x0F) * 4 :]
    if packet[9] != socket.IPPROTO_TCP:
        return ((source, 0), (destination, 0)), segment
    source_port, destination_port = struct.unpack("!HH", segment[:4])
    return ((source, source_port), (destination, destination_port)), segment[(segment[12] >> 4) * 4 :]
