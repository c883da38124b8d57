"""The program behind write_samples: fills real nodes, ends them, and packs their data directories."""

import contextlib
import json
import socket
import sys
import tarfile
import tempfile
from pathlib import Path

from zmq.utils import z85

import defaults
import filtered_links
import fleet
import gateways
import histories
import interface
import kafka_members
import quiet_settings
import retained
import sites_and_devices
import stored_entries
import streams
from harness import Client, Mesh, Nodes, Sedge, wait_until
from samples import CONTENTS_NAME, WRITER_HOSTS, WRITER_PORT, machine_text_in, read_contents, request

OPTIONS = ["--retention-check-interval", "100ms", "--trust-clock", "--default-retention", "36500d"]
FILLER_SEGMENTS = 4


def start_mesh(nodes, count):
    mesh = Mesh(nodes.make, count, OPTIONS, segment_bytes="8MB")
    for node, host in zip(mesh.nodes, WRITER_HOSTS.values(), strict=False):
        node.port, node.address = WRITER_PORT, f"{host}:{WRITER_PORT}"
        if "--join" in node.options:
            node.options[node.options.index("--join") + 1] = mesh.nodes[0].address
    return mesh.start()


def write_records(node, client, label):
    """Plain records of each kind, and batches of an idempotent producer with each codec. Returns the values."""
    values = [b"%s %d" % (label, number) for number in range(12)] + [b"", bytes(range(256)), label * 9_000]
    for number, value in enumerate(values):
        more = {"key": b"key %d" % number, "headers": {"unit": b"kelvin"}} if number % 2 else {}
        request(client, "produce", topic="readings", partition=number % 3, value=value, **more)
    request(client, "produce", topic="readings", partition=0, key=b"tombstone")
    for codec in ([], ["-z", "zstd"], ["-z", "lz4"]):
        lines = [b"%s %s line %d" % (label, "".join(codec).encode(), number) for number in range(50)]
        Sedge(node).run("produce", "batches", *codec, stdin=b"\n".join(lines) + b"\n")
        values += lines
    return values


def force_cleaner_copy(mesh, client):
    """Expires all but a few records of several segments, so that each node's cleaner copies the few."""
    values = [b"setting %d" % number for number in range(FILLER_SEGMENTS)]
    for value in values:
        request(client, "produce", topic="settings", value=value)
        for _ in range(8):
            request(client, "produce", topic="expired", value=bytes(1_000_000))
    request(client, "alter_topic", topic="expired", config={"retention": "1s"})

    def all_expired():
        partition = mesh.partition("expired")
        return partition["start"] == partition["end"]

    wait_until(all_expired, "the filler expires")
    for node in mesh.nodes:
        wait_until(lambda node=node: node.metric("sedge_journal_cleaned_segments_total"), "the cleaner writes a copy")
    request(client, "alter_topic", topic="expired", config={"retention": "-1"})
    request(client, "produce", topic="expired", value=b"after the gap")
    return [*values, b"after the gap"]


def write_groups(client):
    # `sedge consume -g` would store the host's name as part of the member's.
    for group, offset in (("alarms", 2), ("archive", 4), ("deleted", 1)):
        request(client, "commit_offsets", group=group, offsets=[["readings", index, offset, 0] for index in range(3)])
    request(client, "delete_group", group="deleted")
    request(client, "group_heartbeat", group="archive", member="member-1", topics=["readings"], session_ms=1000)


def write_users(node):
    """A user with every field, one with none, a removed one, and a key that has changed hands."""
    first_key, second_key = (z85.encode(bytes([number] * 32)).decode() for number in (1, 2))
    verifier = {"mechanism": "SCRAM-SHA-256", "iterations": 4096, "salt": b"s" * 16}
    verifier |= {"stored_key": b"a" * 32, "server_key": b"b" * 32}
    quota = {"connections": 4, "bytes_in": 100_000, "bytes_out": 2**40}
    with Client(node) as client:
        request(client, "add_user", user="removed", public_key=first_key)
        request(client, "remove_user", user="removed")
        request(client, "add_user", user="bare")
        request(client, "add_user", user="worker", public_key=second_key, password=[verifier], quota=quota)
        request(client, "alter_user", user="worker", public_key=first_key)
        for operation, resource, pattern in (("read", "group", "alarms"), ("manage", "topic", "read*")):
            request(client, "add_permission", user="worker", operation=operation, resource=resource, pattern=pattern)


def fill(mesh, open_transactions):
    """Returns every value that must be readable. Unless `open_transactions` is None, it adds to that dict."""
    first, replicas = mesh.nodes[0], len(mesh.nodes)
    mesh.create_topic("readings", 3, replicas, min_insync=str(min(replicas, 2)), max_batch_bytes="512KB")
    mesh.create_topic("batches", 1, replicas, retention="-1", retention_bytes="1GB")
    for topic in ("settings", "expired"):
        mesh.create_topic(topic, 1, replicas)
    mesh.create_topic("empty", 2, 1, durability="os")
    with Client(first) as client:
        for topic in ("deleted", "recreated"):
            mesh.create_topic(topic, 1, replicas)
            request(client, "produce", topic=topic, value=b"of a deleted topic")
            request(client, "delete_topic", topic=topic)
        mesh.create_topic("recreated", 2, 1)
        request(client, "produce", topic="recreated", partition=1, value=b"of the second topic")
        values = [b"of the second topic", *write_records(first, client, b"early")]
        write_groups(client)
        if open_transactions is not None:
            streams.create_topics(mesh)
            open_transactions |= streams.write(client, "early")
        values += force_cleaner_copy(mesh, client)

    # A restart seals a segment and starts a new leader epoch.
    restarted = mesh.leader("readings")
    restarted.restart()
    mesh.wait_together()
    for topic, partition in [("readings", 0), ("readings", 1), ("readings", 2), ("batches", 0)]:
        mesh.wait_in_sync(topic, replicas, partition)
    with Client(first) as client:
        wait_until(lambda: Sedge(first).health()["healthy"], "the mesh is healthy")
        request(client, "commit_offsets", group="alarms", offsets=[["readings", 1, 3, 0]])
        if open_transactions is not None:
            open_transactions |= streams.write(client, "late")
        return values + write_records(first, client, b"late")


def anonymous(member):
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member


def pack(sample, scratch, nodes, contents):
    (scratch / CONTENTS_NAME).write_text(json.dumps(contents))
    with tarfile.open(sample, "x:xz", format=tarfile.USTAR_FORMAT) as archive:
        for name in [CONTENTS_NAME, *(node.data.name for node in nodes)]:
            archive.add(scratch / name, name, filter=anonymous)
    host = socket.gethostname().encode()
    # A very short host name occurs in checksums by chance.
    if found := machine_text_in(sample, bytes(scratch), *([host] if len(host) >= 5 else [])):
        sample.unlink()
        sys.exit(f"{sample.name} was discarded, because it contains text of this machine: {found}")


def write_sample(sample, count, kill, users=False):
    with scratch_nodes() as nodes:
        mesh = start_mesh(nodes, count)
        if users:
            write_users(mesh.nodes[0])  # first, so that they pass through checkpoints and the cleaner
        open_transactions = None if sample.parent.name == "v1" else {}
        values = fill(mesh, open_transactions)
        if sample.parent.name not in ("v1", "v2"):
            mesh.create_topic("lagging", 1, count, cleanup="compact", max_compaction_lag="36500d")
        contents = read_contents(mesh.nodes[0], users)
        if open_transactions is not None:
            contents["streams"] = {"contents": streams.read(mesh.nodes[0]), "open": open_transactions}
            streams.check_as_written(contents["streams"]["contents"])
        for node in mesh.nodes:
            wait_until(lambda node=node: not node.metric("sedge_journal_non_lmdb_segments"), "the rewrites end")
        for node in mesh.nodes:
            node.process.kill() if kill else node.process.terminate()
        assert [node.wait_end() for node in mesh.nodes] == [-9 if kill else 0] * count
        partitions = [each for topic in contents["topics"].values() for each in topic["partitions"]]
        read = [record[3] for each in partitions for record in each["records"] if record[3] is not None]
        assert sorted(read) == sorted(value.decode("latin-1") for value in values)
        pack(sample, nodes.folder, mesh.nodes, contents)


@contextlib.contextmanager
def scratch_nodes():
    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as stack:
        nodes = Nodes(scratch)
        stack.callback(nodes.clean_up, show_logs=False)
        yield nodes


def writing_node(nodes, name):
    node = nodes.make(name, port=WRITER_PORT)
    node.address = f"{WRITER_HOSTS[name]}:{WRITER_PORT}"
    node.options = ["--name", name, "--segment-bytes", "8MB", *OPTIONS]
    return node


def node_and_far_node(nodes):
    return writing_node(nodes, "n1"), writing_node(nodes, "n2").start()


def write_history_sample(sample):
    with scratch_nodes() as nodes:
        node, far = node_and_far_node(nodes)
        histories.write(gateways.with_gateways(node).start(), far, nodes.folder)
        contents = histories.read(node)
        node.kill()
        pack(sample, nodes.folder, [node], contents)


def write_gateway_sample(sample):
    with scratch_nodes() as nodes:
        node, far = node_and_far_node(nodes)
        node.keys = gateways.own_keys(nodes.folder)
        gateways.create_link_with_key(node.start(), "sealed", far, nodes.folder)
        node.keys = None
        gateways.create_link_with_key(gateways.with_gateways(node).restart(), "unsealed", far, nodes.folder)
        meters = [gateways.write(node, far, "early")]
        meters.append(gateways.write(node.restart(), far, "late"))
        contents = gateways.read(node)
        wait_until(lambda: not node.metric("sedge_journal_non_lmdb_segments"), "the rewrites end")
        node.kill()
        for meter in meters:
            meter.close()
        pack(sample, nodes.folder, [node], contents)


def write_fleet_sample(sample):
    with scratch_nodes() as nodes:
        node = fleet.secured(writing_node(nodes, "n1"), nodes.folder).start()
        contents = {"invitation": fleet.write(node, nodes.folder), "shown": fleet.read(node)}
        node.kill()
        pack(sample, nodes.folder, [node], contents)


def write_retained_sample(sample):
    with scratch_nodes() as nodes:
        node = gateways.with_gateways(writing_node(nodes, "n1")).start()
        retained.write(node)
        pack(sample, nodes.folder, [node], retained.RETAINED)


def write_filtered_links_sample(sample):
    with scratch_nodes() as nodes:
        node, far = node_and_far_node(nodes)
        filtered_links.write(node.start(), far)
        pack(sample, nodes.folder, [node, far], {})


def write_node_sample(sample, write):
    with scratch_nodes() as nodes:
        node = writing_node(nodes, "n1").start()
        write(node)
        pack(sample, nodes.folder, [node], {})


def write_interface(path):
    with scratch_nodes() as nodes:
        path.write_text(json.dumps(interface.observe(nodes.make, nodes.folder), indent=1) + "\n")


def main(folder):
    folder.mkdir(exist_ok=True)
    writers = {
        "node-stopped.tar.xz": lambda path: write_sample(path, 1, kill=False),
        "node-killed.tar.xz": lambda path: write_sample(path, 1, kill=True),
        "mesh-killed.tar.xz": lambda path: write_sample(path, 3, kill=True),
        "interface.json": write_interface,
    }
    if folder.name != "v1":
        writers["node-with-users.tar.xz"] = lambda path: write_sample(path, 1, kill=True, users=True)
        writers[gateways.SAMPLE_NAME] = write_gateway_sample
    if folder.name not in ("v1", "v2"):
        writers[histories.SAMPLE_NAME] = write_history_sample
        writers[fleet.SAMPLE_NAME] = write_fleet_sample
    if folder.name not in ("v1", "v2", "v3"):
        writers[retained.SAMPLE_NAME] = write_retained_sample
        writers[filtered_links.SAMPLE_NAME] = write_filtered_links_sample
        writers[stored_entries.SAMPLE_NAME] = lambda path: write_node_sample(path, stored_entries.write)
        writers[quiet_settings.SAMPLE_NAME] = lambda path: write_node_sample(path, quiet_settings.write)
        writers[sites_and_devices.SAMPLE_NAME] = lambda path: write_node_sample(path, sites_and_devices.write)
        writers[kafka_members.SAMPLE_NAME] = lambda path: write_node_sample(path, kafka_members.write)
    if folder.name not in ("v1", "v2", "v3", "v4"):
        writers[defaults.SAMPLE_NAME] = lambda path: write_node_sample(path, defaults.write)
    for name, write in writers.items():
        existed = (folder / name).exists()
        if not existed:
            write(folder / name)
        print(f"{'kept' if existed else 'wrote'} {name}, {(folder / name).stat().st_size} bytes", flush=True)


main(Path(sys.argv[1]))
