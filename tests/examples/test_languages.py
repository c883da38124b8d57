"""The examples that speak the protocol from JavaScript, Go and Java. scripts/test_languages builds and runs them."""

import os
import subprocess
from pathlib import Path

import msgpack
import pytest
import zmq

from harness import Client, Sedge, wait_until
from harness.node import PATIENCE_S
from harness.plain import add_entry

BUILT = Path(os.environ["SEDGE_EXAMPLES"])
COMMANDS = {
    "javascript": ["node", BUILT / "javascript/client.js"],
    "go": [BUILT / "go/client"],
    "java": ["java", "-cp", f"{BUILT}/java/target/classes:{BUILT}/java/target/dependency/*", "Client"],
}
each_language = pytest.mark.parametrize("language", COMMANDS)


@pytest.fixture
def scripted_node():
    """A ROUTER socket whose responses the test writes."""
    with zmq.Context() as context, context.socket(zmq.ROUTER) as socket:
        socket.linger, socket.rcvtimeo = 0, PATIENCE_S * 1000
        socket.bind("tcp://127.0.0.1:*")
        yield socket


@each_language
def test_produce_and_fetch(start, node, language):
    sedge = Sedge(node)
    sedge.run("topic", "create", language)
    # Compressed batches, more records than one plain fetch returns, and a tombstone.
    sedge.run("produce", language, "-z", "zstd", "-H", "a=b", stdin=b"".join(b"%d\n" % n for n in range(12_000)))
    sedge.run("produce", language, "-k", "old", "-Z", stdin=b"\n")
    example = start([*COMMANDS[language], language, "kjøl", "4 °C"], SEDGE_NODES=node.address)
    assert example.wait() == 0
    numbers = [f"{n} null {n}" for n in range(12_000)]
    assert example.lines() == ["stored in partition 0 at offset 12001", *numbers, "12000 old null", "12001 kjøl 4 °C"]
    with Client(node) as client:
        assert client.fetch_all(language, offset=12_001) == [(12_001, "kjøl".encode(), "4 °C".encode())]


@each_language
def test_only_what_was_not_stored_is_retried(start, scripted_node, language):
    example = start([*COMMANDS[language], "t", "k", "v"], SEDGE_NODES=scripted_node.last_endpoint.decode())
    for error in ("not_leader", "busy", "unconfirmed"):
        peer, header = scripted_node.recv_multipart()
        _, api, correlation_id, _ = msgpack.unpackb(header)
        assert api == "produce"
        stale = [1, correlation_id + 100, "ok", {"partition": 0, "offset": 0}]
        for response in (stale, [1, correlation_id, error, {"message": "as scripted", "later_field": [1]}]):
            scripted_node.send_multipart([peer, msgpack.packb(response)])
    assert (example.wait(), example.lines()) == (1, []) and "unconfirmed: as scripted" in example.errors()
    assert not scripted_node.poll(0)


@each_language
def test_curve_and_permissions(start, secured, language):
    secured.admin("topic", "create", f"open-{language}")
    allowed = start([*COMMANDS[language], f"open-{language}", "k", "v"], **secured.variables)
    assert (allowed.wait(), allowed.lines()) == (0, ["stored in partition 0 at offset 0", "0 k v"])
    refused = start([*COMMANDS[language], "closed", "k", "v"], **secured.variables)
    assert refused.wait() == 1 and "not_authorized" in refused.errors()
    assert "sedge acl allow app write" in refused.errors()


@each_language
def test_a_public_file_is_no_identity(start, secured, language):
    variables = secured.variables | {"SEDGE_IDENTITY": secured.variables["SEDGE_MESH_KEY"]}
    example = start([*COMMANDS[language], "closed", "k", "v"], **variables)
    assert example.wait() == 1 and "mesh.key has no secret-key" in example.errors()


def test_silence_ends_in_a_timeout(start, scripted_node, secured):
    """A node that never responds, and one that rejects a client without keys. All wait at once, to save time."""
    addresses = (scripted_node.last_endpoint.decode(), secured.node.address)
    examples = [start([*words, "t", "k", "v"], SEDGE_NODES=each) for words in COMMANDS.values() for each in addresses]
    for example in examples:
        assert (example.wait(), example.lines()) == (1, []) and "no response to produce" in example.errors()


@pytest.mark.parametrize("language", ["c", "javascript"])
def test_plain_sender_and_worker(start, node, language, tmp_path):
    def command(name):
        if language == "javascript":
            return ["node", BUILT / f"javascript/{name}.js"]
        source = Path(__file__).parents[2] / f"client/examples/c/{name}.c"
        subprocess.run(["cc", "-Wall", "-Werror", "-o", tmp_path / name, source, "-lzmq"], check=True)
        return [tmp_path / name]

    topic = f"plain-{language}"
    Sedge(node).run("topic", "create", topic)
    front = add_entry(node, f"{topic}-in", "rep in", topic=topic)
    worker = start([*command("plain_worker"), add_entry(node, f"{topic}-out", "req", topic=topic)])
    for value in ("1", "2"):
        assert start([*command("plain_sender"), "k", value, front]).wait() == 0
    wait_until(lambda: worker.lines() == ["1", "2"], "the worker prints both jobs")
