"""Someone who captures all traffic of a mesh under load reads the records of a plain mesh, and nothing with keys."""

import pytest

from harness import Client, Mesh, Net, Sedge, network_missing
from harness.capture import Capture
from harness.net import PORT
from harness.stream import wait_subscribed

PORTS = {"client": PORT, "peer": PORT + 1, "stream": PORT + 2}
TOPIC, GROUP = "confidential-topic", "confidential-group"
RECORDS, RECORD_BYTES = 500, 1000


@pytest.fixture
def net():
    if reason := network_missing():
        pytest.skip(reason)
    made = Net(3)
    yield made
    made.clean_up()


def records(marker):
    return [(marker * RECORD_BYTES)[:RECORD_BYTES]] * RECORDS


def produce(node, marker):
    with Client(node) as client:
        for value in records(marker):
            client.send("produce", topic=TOPIC, partition=0, value=value)
        for _ in range(RECORDS):
            client.receive().check()


def work(mesh):
    """Each phase has a marker of its own, and takes another way between the nodes."""
    mesh.start().create_topic(TOPIC, min_insync="2")
    leader = mesh.leader(TOPIC)
    forwarder, absent = [node for node in mesh.nodes if node is not leader]
    wait_subscribed(leader, 2)
    produce(leader, b"<streamed>")
    produce(forwarder, b"<forwarded>")
    assert absent.stop() == 0
    produce(leader, b"<caught up>")
    absent.start()
    mesh.wait_in_sync(TOPIC, 3)
    expected = records(b"<streamed>") + records(b"<forwarded>") + records(b"<caught up>")
    with Client(forwarder) as client:
        assert [value for _, _, value in client.fetch_all(TOPIC)] == expected
    read = Sedge(absent).run("consume", TOPIC, "--group", GROUP, "-o", "beginning", "--count", len(expected))
    assert read.stdout.splitlines() == expected
    return absent.address.split(":")[0]


def at_port(flows, port, to_host=None):
    return b"".join(
        payload
        for (source, destination), payload in flows.items()
        if PORTS[port] in (source[1], destination[1]) and to_host in (None, destination[0])
    )


def test_a_capture_of_a_plain_mesh_holds_the_records(net, new_node):
    capture = Capture(net)
    absent_host = work(Mesh(new_node, 3).move_to(net))
    flows = capture.finish()
    assert b"<streamed>" in at_port(flows, "client") and b"<streamed>" in at_port(flows, "stream")
    assert b"<forwarded>" in at_port(flows, "peer")
    assert b"<caught up>" in at_port(flows, "peer", to_host=absent_host)
    assert TOPIC.encode() in at_port(flows, "peer") and GROUP.encode() in at_port(flows, "client")


def test_a_capture_of_a_secured_mesh_holds_none(net, new_node, keys):
    capture = Capture(net)
    absent_host = work(Mesh(new_node, 3, keys=keys).move_to(net))
    flows = capture.finish()
    for port in PORTS:
        assert len(at_port(flows, port)) > 2 * RECORDS * RECORD_BYTES, f"the records took the {port} port"
    assert len(at_port(flows, "peer", to_host=absent_host)) > RECORDS * RECORD_BYTES
    everything = b"".join(flows.values())
    for text in (b"<streamed>", b"<forwarded>", b"<caught up>"):
        assert text not in everything
    for name in (TOPIC, GROUP):  # the tests' nodes show these in /metrics, which is not encrypted
        assert not [port for port in PORTS if name.encode() in at_port(flows, port)]
    for secret in (*keys.mesh.secret_forms(), *keys.admin.secret_forms()):
        assert secret not in everything
