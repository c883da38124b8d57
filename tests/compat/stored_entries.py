"""What format 4 stores for plain sockets: their entries, and a record with the headers of further frames."""

from contextlib import closing

import zmq

from harness import Sedge
from harness.plain import Sockets, add_entry
from samples import WRITER_HOSTS

SAMPLE_NAME = "node-with-zmq-entries.tar.xz"
FRONT, BACK = (f"tcp://{WRITER_HOSTS['n1']}:{port}" for port in (5561, 5562))
FRAMES = [b"key", b"\xff", b"value", b""]


def write(node):
    """Ends the node."""
    Sedge(node).run("topic", "create", "t")
    add_entry(node, "in", "rep in", "-c", "value_frame=3", "-c", "reply=stored", "--node", "n1", bind=FRONT)
    add_entry(node, "out", "req", connect=BACK)
    with closing(Sockets()) as sockets:
        sender = sockets.open(zmq.REQ, FRONT)
        sender.send_multipart(FRAMES)
        assert sender.recv() == b"stored"
    node.kill()
