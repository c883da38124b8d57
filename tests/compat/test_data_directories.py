"""Data directories of earlier releases open with all their records, settings, groups, transactions and users."""

import pytest

import streams
from harness import Client, Mesh, Sedge, wait_until
from harness.lmdb_tools import check_segments_are_lmdb, read_with_lmdb, wait_rewritten
from samples import (
    HERE,
    VERSIONS,
    WRITER_HOSTS,
    machine_text_in,
    missing_from,
    read_contents,
    request,
    unpack,
)

BATCH_ENTRY = 1
NAMES = ["node-stopped", "node-killed", "mesh-killed"]
PATHS = [version / f"{name}.tar.xz" for version in VERSIONS for name in NAMES]
PATHS.append(HERE / "v2" / "node-stopped-without-databases.tar.xz")
PATHS += [version / "node-with-users.tar.xz" for version in VERSIONS[1:]]
SAMPLES = [pytest.param(path, id=f"{path.parent.name}/{path.name.split('.')[0]}") for path in PATHS]


def start_together(mesh):
    for node in mesh.nodes:
        node.spawn()
    for node in mesh.nodes:
        node.wait_ready()
    mesh.wait_together()
    for node in mesh.nodes:
        wait_until(lambda node=node: Sedge(node).health()["healthy"], f"{node.data.name} reports a healthy mesh")


def has_cleaner_copy(directory):
    """A copy starts with a batch, and every other segment with a checkpoint."""
    contents = (path.read_bytes() for path in directory.glob("journal/*.seg"))
    return any(content[content.index(b"SGE1") + 8] == BATCH_ENTRY for content in contents)


def check_lmdb_reader(node, expected):
    check_segments_are_lmdb(node)
    for name, topic in expected["topics"].items():
        wanted = [
            (index, offset, *(None if text is None else text.encode("latin-1") for text in (key, value)))
            for index, partition in enumerate(topic["partitions"])
            for offset, _, key, value, _ in partition["records"]
        ]
        assert read_with_lmdb(node, name) == wanted


@pytest.mark.parametrize("sample", SAMPLES)
def test_sample_opens_whole_and_takes_new_records(sample, tmp_path, new_node, former_addresses):
    expected = unpack(sample, tmp_path)
    stored_streams = expected.pop("streams", None)
    assert stored_streams or sample.parent.name == "v1" or "without-databases" in sample.name
    count = sum((tmp_path / name).exists() for name in WRITER_HOSTS)
    options = ["--trust-clock", "--retention-check-interval", "100ms", "--default-replicas", "1"]
    mesh = Mesh(new_node, count, options, segment_bytes="8MB")
    assert all(has_cleaner_copy(node.data) for node in mesh.nodes)
    if count > 1:
        mesh.nodes[0].options += ["--join", mesh.nodes[1].address]
    start_together(mesh)
    for node in mesh.nodes:
        assert missing_from(read_contents(node), expected) == []
    if stored_streams:
        contents = streams.read(mesh.nodes[-1])
        assert missing_from(contents, stored_streams["contents"]) == []
        streams.check_as_written(contents)
        streams.end_open_transactions(mesh.nodes[-1], stored_streams["open"])

    with Client(mesh.nodes[-1]) as client:
        for name, topic in expected["topics"].items():
            for index, partition in enumerate(topic["partitions"]):
                produced = request(
                    client, "produce", topic=name, partition=index, key=b"k", value=b"new", timestamp_ms=1
                )
                assert produced["offset"] == partition["end"]
                partition["records"].append([partition["end"], 1, "k", "new", {}])
                partition["end"] += 1

    # The directories now mix files of both releases.
    for node in mesh.nodes:
        node.kill()
    start_together(mesh)
    assert missing_from(read_contents(mesh.nodes[0]), expected) == []

    if count == 1:
        wait_rewritten(mesh.nodes[0])
        assert mesh.nodes[0].stop() == 0
        check_lmdb_reader(mesh.nodes[0], expected)


@pytest.mark.parametrize("version", VERSIONS[1:], ids=lambda version: version.name)
def test_documented_lmdb_reader_reads_the_sample_as_it_is(version, tmp_path, new_node):
    expected = unpack(version / "node-stopped.tar.xz", tmp_path)
    node = new_node("n1")
    check_lmdb_reader(node, expected)
    (table,) = expected["streams"]["contents"][streams.TABLE]["committed"]
    assert [each[1] for each in read_with_lmdb(node, streams.TABLE)] == [record[0] for record in table]


@pytest.mark.parametrize("sample", SAMPLES)
def test_sample_names_no_machine(sample):
    assert machine_text_in(sample) == []
