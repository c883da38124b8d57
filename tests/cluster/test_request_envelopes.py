"""REQ sockets, DEALERs with a delimiter frame, and clients behind a proxy get their responses."""

import msgpack
import pytest
import zmq

from harness import Client, Mesh
from harness.node import PATIENCE_S


class EnvelopeClient:
    def __init__(self, context, node, kind):
        self.envelope = {"dealer": [b""], "proxied": [b"\0hop1", b"hop2", b""]}.get(kind, [])
        self.socket = context.socket(zmq.DEALER if self.envelope else zmq.REQ)
        self.socket.rcvtimeo = PATIENCE_S * 1000
        if kind == "correlated":
            self.socket.setsockopt(zmq.REQ_CORRELATE, 1)
        self.socket.connect(f"tcp://{node.address}")

    def send(self, api, **fields):
        self.socket.send_multipart([*self.envelope, msgpack.packb([1, api, 7, fields])])

    def receive(self):
        """Returns the error's name, the fields and the body frames."""
        frames = self.socket.recv_multipart()
        assert frames[: len(self.envelope)] == self.envelope
        header, *bodies = frames[len(self.envelope) :]
        return *msgpack.unpackb(header)[2:], bodies

    def request(self, api, **fields):
        self.send(api, **fields)
        return self.receive()


@pytest.fixture
def context():
    context = zmq.Context()
    yield context
    context.destroy(linger=0)


@pytest.mark.parametrize("kind", ["req", "correlated", "dealer", "proxied"])
def test_every_kind_of_response_has_the_envelope(context, node, kind):
    client = EnvelopeClient(context, node, kind)
    assert client.request("fetch", topic="t", partition=0, offset=0)[0] == "unknown_topic"
    assert client.request("create_topic", topic="t")[0] == "ok"
    assert client.request("produce", topic="t", value=b"first", merge=True)[1]["offset"] == 0
    assert b"first" in b"".join(client.request("fetch", topic="t", partition=0, offset=0)[2])

    client.send("fetch", topic="t", partition=0, offset=1, max_wait_ms=60_000)
    with Client(node) as other:
        other.produce("t", b"awaited" * 10_000)
    assert b"awaited" * 10_000 in b"".join(client.receive()[2])

    client.socket.send_multipart([*client.envelope, b"no msgpack"])
    if kind in ("req", "correlated"):  # a DEALER's message without a header is dropped
        assert client.receive()[0] == "bad_request"

    client.send("produce", topic="t", value=b"unacknowledged", acks=0)
    if kind != "dealer":  # the others could not send again without a response
        assert client.receive()[1]["offset"] == 2
    assert client.request("produce", topic="t", value=b"last")[1]["offset"] == 3


def test_clients_behind_one_proxy_may_use_the_same_correlation_id(context, node):
    proxy = EnvelopeClient(context, node, "proxied")
    proxy.request("create_topic", topic="t")
    for name in (b"a", b"b"):
        proxy.socket.send_multipart([name, b"", msgpack.packb([1, "produce", 1, {"topic": "t", "value": name}])])
    responses = [proxy.socket.recv_multipart() for _ in range(2)]
    assert {name: msgpack.unpackb(header)[3]["offset"] for name, _, header in responses} == {b"a": 0, b"b": 1}


def test_forwarded_requests_of_a_req_socket(context, new_node):
    mesh = Mesh(new_node, 2).start()
    mesh.create_topic("t", replicas=1)
    leader = mesh.leader("t")
    client = EnvelopeClient(context, next(node for node in mesh.nodes if node is not leader), "correlated")
    stored = client.request("produce", topic="t", value=b"x", acks=0, timestamp_ms=1.7e12, partition=None)
    assert stored[1]["offset"] == 0
    fetched = client.request("fetch", topic="t", partition=0.0, offset=0.0, plain=True, max_bytes=None)
    assert fetched[1]["records"][0][:4] == [0, 1_700_000_000_000, None, b"x"]


def test_a_nil_header_or_config_value_is_left_out(node):
    with Client(node) as client:
        client.create_topic("t", retention=None)
        client.produce("t", b"x", headers={"absent": None, "present": b"1"})
        record = client.request("fetch", topic="t", partition=0, offset=0, plain=True).fields["records"][0]
        assert dict(record[4]) == {"present": b"1"}
