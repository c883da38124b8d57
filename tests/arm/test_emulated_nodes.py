"""Nodes of the ARM build that SEDGE_ARM names, under qemu-user, alone and together with this machine's build."""

import os
import random
import subprocess
from functools import partial
from pathlib import Path

import pytest
import zmq

from harness import FollowingLoad, Keys, Mesh, Sedge, wait_until
from harness.node import BIN, PATIENCE_S
from harness.plain import Sockets, configure, free_endpoint
from http_client import Api, Certificates
from kafka_support import kcat, with_kafka
from mqtt_support import Device, with_mqtt

ARCHITECTURE = os.environ["SEDGE_ARM"]
# The processors of a Raspberry Pi 3 and 2. By default qemu has instructions that few boxes have.
EMULATORS = {"arm64": ["qemu-aarch64", "-cpu", "cortex-a53"], "armhf": ["qemu-arm", "-cpu", "cortex-a7"]}
YEAR_2100_S = 4_102_444_800


def program_for(architecture, name):
    return Path(__file__).resolve().parents[2] / "build/debian-14" / architecture / "static/bin" / name


def on_arm(node, architecture=ARCHITECTURE, page_bytes=4096):
    node.prefix, node.program = [*EMULATORS[architecture], "-p", str(page_bytes)], program_for(architecture, "sedged")
    return node


def on_this_machine(node):
    node.prefix, node.program = [], BIN / "sedged"
    return node


@pytest.mark.parametrize("emulated", [3, 2], ids=["arm_only", "mixed"])
def test_failover(new_node, emulated):
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes[:emulated]:
        on_arm(node)
    mesh.start().create_topic("t", min_insync="2")
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(50)
    for _ in range(3):
        leader = mesh.leader("t")
        leader.kill()
        load.wait_acknowledged(50)
        leader.start()
        mesh.wait_in_sync("t", 3)
    load.stop()
    load.check_alike(mesh.nodes)


def write_some(node, lines, rng):
    """Lone records, then enough large ones to roll a segment."""
    for count, size in [(1, 50), (1, 50), (1, 50), (900, 5_000)]:
        new = [rng.randbytes(size).hex() for _ in range(count)]
        Sedge(node).run("produce", "t", stdin="\n".join(new).encode())
        lines += new


@pytest.mark.parametrize("ending", ["stop", "kill"])
def test_a_data_directory_goes_to_arm_and_back(new_node, ending):
    node = new_node(options=["--segment-bytes", "8MB"])
    lines, table, rng = [], [], random.Random(1)
    others = [
        partial(on_arm, architecture=each) for each in os.environ["SEDGE_ALL_ARM"].split() if each != ARCHITECTURE
    ]
    if ending == "stop":
        # A Raspberry Pi 5 has such pages. With them qemu cannot grow a mapped file, as the rewrite after a kill does.
        others.append(partial(on_arm, page_bytes=16384))
    for place in [on_this_machine, on_arm, on_this_machine, on_arm, *others, on_this_machine]:
        place(node).start()
        (node.data / "lock").write_bytes(b"x")  # with large pages qemu cannot map an empty file, though Linux can
        sedge = Sedge(node)
        sedge.run("topic", "create", "t", "--if-not-exists")
        assert sedge.lines("consume", "t", "-e") == lines
        read_before = len(lines)
        write_some(node, lines, rng)
        assert sedge.lines("consume", "t", "-g", "reader", "-e") == lines[read_before:]
        wait_until(lambda: node.metrics()["sedge_journal_non_lmdb_segments"] == 0, "the crashed segment is rewritten")
        sedge.run("topic", "create", "table", "-c", "cleanup=compact", "--if-not-exists")
        sedge.run("produce", "table", "-K", "=", stdin=f"{len(table)}=old\n{len(table)}=new\n".encode())
        sedge.run("topic", "compact", "table")
        table.append(f"{len(table)}=new")
        assert sedge.lines("consume", "table", "-e", "-f", "%k=%v\n") == table
        assert sedge.health()["problems"] == []
        getattr(node, ending)()


def test_files_that_a_wrong_clock_has_dated_after_2038(new_node, tmp_path):
    node = on_arm(new_node(keys=Keys(tmp_path / "keys"))).start()
    Sedge(node).run("topic", "create", "t")
    Sedge(node).run("produce", "t", stdin=b"kept\n")
    node.stop()
    for path in tmp_path.rglob("*"):
        os.utime(path, (YEAR_2100_S, YEAR_2100_S))
    sedge = Sedge(node.start())
    assert sedge.lines("consume", "t", "-e") == ["kept"]
    assert sedge.health()["problems"] == []


def test_the_command_line_on_arm(new_node, tmp_path):
    def sedge(*words, stdin=b""):
        command = [*EMULATORS[ARCHITECTURE], program_for(ARCHITECTURE, "sedge"), "-n", node.address, *words]
        return subprocess.run(command, input=stdin, capture_output=True, timeout=PATIENCE_S, check=True).stdout

    node = new_node().start()
    sedge("security", "tls", tmp_path / "tls", "--host", "edge1")
    sedge("topic", "create", "t")
    sedge("produce", "t", "-z", "zstd", stdin=b"one\ntwo\n")
    sedge("backup", tmp_path / "backup")
    sedge("topic", "delete", "t")
    Sedge(node).run("restore", tmp_path / "backup")
    assert sedge("consume", "t", "-e") == b"one\ntwo\n"


def test_an_exchange_through_each_listener(new_node, tmp_path, request):
    certificates, sockets = Certificates(tmp_path / "tls"), Sockets()
    request.addfinalizer(sockets.close)
    inlet, outlet = free_endpoint(), free_endpoint()
    node = with_mqtt(with_kafka(on_arm(new_node(options=certificates.node_options()[:4]))))
    configure(node, {"socket": "pull", "bind": inlet}, {"socket": "push", "bind": outlet, "group": "out"}).start()
    sedge, api = Sedge(node), Api(node, tls=certificates.client())
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"native\n")
    kcat(node, "-P", "-t", "t", "-z", "snappy", stdin=b"kafka\n")
    api.ok("POST", "/topics/t/records", b"https")
    sockets.open(zmq.PUSH, inlet).send(b"plain")
    written, pull = ["native", "kafka", "https", "plain"], sockets.open(zmq.PULL, outlet)
    assert [pull.recv().decode() for _ in written] == written
    assert sedge.lines("consume", "t", "-e") == api.values("/topics/t/records") == written
    assert kcat(node, "-C", "-t", "t", "-e").stdout.decode().split() == written
    for websocket in (False, True):
        device = Device(websocket=websocket).connect(node).subscribe("plant/#")
        device.publish("plant/boiler", b"71.5")
        assert device.payloads(1) == [b"71.5"]
        device.disconnect()


def test_a_link_between_secured_meshes(new_node, tmp_path):
    site, hub = (on_arm(new_node(name, keys=Keys(tmp_path / f"{name}-keys"))).start() for name in ("site", "hub"))
    for node in (site, hub):
        Sedge(node).run("topic", "create", "t")
    Sedge(site).run("produce", "t", stdin=b"up\n")
    far_keys = [
        word.replace("--", "--remote-", 1) if word.startswith("--") else word
        for word in map(str, hub.keys.client_options())
    ]
    Sedge(site).run("link", "create", "hub", "--remote", hub.address, "--push", "t", *far_keys)
    wait_until(lambda: Sedge(hub).lines("consume", "t", "-e") == ["up"], "the record reaches the hub")
