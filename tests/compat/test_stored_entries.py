"""The plain sockets of format 4 and later open again, and send the frames that they have stored."""

from contextlib import closing

import pytest
import zmq

from harness.plain import Sockets
from samples import HERE, machine_text_in, unpack
from stored_entries import BACK, FRAMES, FRONT, SAMPLE_NAME
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_the_entries_serve_their_programs(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    unpack(sample, tmp_path)
    new_node("n1", options=OPTIONS).start()
    with closing(Sockets()) as sockets:
        assert sockets.open(zmq.REP, bind=BACK).recv_multipart() == FRAMES
        sender = sockets.open(zmq.REQ, FRONT)
        sender.send(b"new")
        assert sender.recv() == b"stored"
