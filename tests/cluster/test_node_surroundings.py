"""What a node does about its surroundings: mapped ports, doubtful settings, and its own heap."""

import contextlib
import socket
import threading

import pytest

from harness import Client, Mesh, wait_until
from harness.node import free_base_port

OUTER_HOST = "127.0.0.2"


def pump(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def forward(listener, inner_port):
    with contextlib.suppress(OSError):
        while True:
            outer, _ = listener.accept()
            try:
                inner = socket.create_connection(("127.0.0.1", inner_port))
            except OSError:
                outer.close()
                continue
            for pair in ((outer, inner), (inner, outer)):
                threading.Thread(target=pump, args=pair, daemon=True).start()


@pytest.fixture
def map_port():
    """map_port(outer, inner) forwards a port of OUTER_HOST to a port of 127.0.0.1."""
    listeners = []

    def add(outer, inner):
        listeners.append(socket.create_server((OUTER_HOST, outer)))
        threading.Thread(target=forward, args=(listeners[-1], inner), daemon=True).start()

    yield add
    for listener in listeners:
        listener.shutdown(socket.SHUT_RDWR)
        listener.close()


@pytest.mark.parametrize("peer_distance", [1, 79], ids=["a range", "single ports"])
def test_nodes_behind_mapped_ports_form_a_mesh(new_node, map_port, peer_distance):
    mesh = Mesh(new_node, 2)
    for node in mesh.nodes:
        outer = free_base_port()
        map_port(outer + peer_distance, node.port + 1)
        node.options += ["--advertise", f"{OUTER_HOST}:{outer}"]
        if peer_distance != 1:
            node.options += ["--advertise-peer", f"{OUTER_HOST}:{outer + peer_distance}"]
    mesh.start().create_topic("t", replicas=2)
    mesh.nodes[1].restart()
    mesh.wait_in_sync("t", 2)


def test_a_member_whose_peer_port_was_never_mapped_keeps_its_address(new_node, map_port):
    mesh = Mesh(new_node, 2)
    node = mesh.nodes[1]
    map_port(node.port + 1, node.port + 1)
    # Release 0.1 advertised this peer address without being told to.
    node.options += ["--advertise", f"{OUTER_HOST}:{free_base_port()}"]
    node.options += ["--advertise-peer", f"{OUTER_HOST}:{node.port + 1}"]
    mesh.start().create_topic("t", replicas=2)
    assert node.stop() == 0
    del node.options[-2:]
    assert "peer_address_kept" in node.start().log()
    mesh.wait_together()
    mesh.create_topic("later", replicas=2)


def test_doubtful_settings_are_warnings(new_node, tmp_path):
    config = tmp_path / "sedge.toml"
    config.write_text('[labels]\nsite = "oslo"\nvoters = 3\n')
    node = new_node(options=["--config", str(config)], environment={"SEDGE_JOINS": "x", "SEDGE_NODES": "x"})
    checked = node.run_to_end("--check")
    assert checked.returncode == 0
    for text in (checked.stderr, node.start().log()):
        assert "SEDGE_JOINS is unknown and ignored; did you mean SEDGE_JOIN?" in text
        assert "stands below [labels]" in text
        assert "SEDGE_NODES" not in text


def test_a_data_directory_in_memory_must_be_asked_for(new_small_disk, new_node, tmp_path):
    memory = new_small_disk(128).path
    (tmp_path / "linked").mkdir()
    (tmp_path / "linked/journal").symlink_to(memory)
    for data in (tmp_path / "linked", memory / "not/made/yet"):
        node = new_node(data=data)
        del node.environment["SEDGE_DATA_IN_MEMORY"]
        # A service manager repeats a start that ends with 1, and a disk may be mounted late.
        for refused, status in ((node.run_to_end(), 1), (node.run_to_end("--check"), 2)):
            assert refused.returncode == status
            assert "tmpfs" in refused.stderr and "--data-in-memory true" in refused.stderr
    assert not list(memory.iterdir())
    node.options = ["--data-in-memory", "true"]
    assert node.start().stop() == 0
    assert "data_in_memory" in node.log()


def test_the_connection_limit_is_logged(new_node):
    node = new_node(options=["--max-connections", "1"]).start()
    with Client(node) as client:
        client.request("hello")
        wait_until(lambda: "limit_reached limit=max_connections" in node.log(), "the limit in the log")


def test_heap_memory_does_not_leak_into_segments(new_node):
    # With this setting glibc fills every new allocation with 0x5a, the complement of 165.
    node = new_node(options=["--segment-bytes", "8MB"], environment={"MALLOC_PERTURB_": "165"}).start()
    with Client(node) as client:
        client.create_topic("t")
        for number in range(20):
            client.produce("t", bytes(60_000 * (number % 3) + 777 * number))
    assert node.stop() == 0
    content = b"".join(path.read_bytes() for path in node.data.glob("journal/*.seg"))
    assert len(content) > 1_000_000
    assert content.count(b"\x5a" * 8) == 0
