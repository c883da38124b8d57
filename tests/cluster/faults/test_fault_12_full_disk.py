"""FAULTS 12: a full disk gives a clear produce error, reads go on, and writing resumes when there is room."""

import pytest

from harness import Client, Load, RequestFailed, Sedge, check_nothing_lost, wait_until


@pytest.fixture
def small_disk(new_small_disk):
    return new_small_disk(48)


@pytest.fixture
def full_node(small_disk, new_node):
    """A node whose disk has just been filled, and the load that filled it."""
    node = new_node(data=small_disk.path / "data", options=["--segment-bytes", "8MB"]).start()
    with Client(node) as client:
        client.create_topic("fill")
    load = Load(node, "fill", size_bytes=32_000, window=16).start()
    wait_until(lambda: "disk_full" in load.errors, "the disk to be full")
    load.stop()
    yield node, load
    node.kill()  # before the disk is unmounted


def unless_full(request, *arguments):
    """What the node answers, or None while it has no room."""
    try:
        return request(*arguments)
    except RequestFailed as failure:
        assert failure.error == "disk_full"
        return None


def test_full_disk_refuses_writes_and_goes_on_reading(full_node):
    node, load = full_node
    assert node.running()
    assert set(load.errors) == {"disk_full"}
    with Client(node) as client:
        with pytest.raises(RequestFailed) as refused:
            for _ in range(100):  # a small record may still fit here and there
                client.produce("fill", b"x" * 32_000)
        assert refused.value.error == "disk_full"
        assert refused.value.fields["message"]
        check_nothing_lost(client, load)


def test_full_disk_writes_again_when_it_grows(full_node, small_disk):
    node, load = full_node
    small_disk.grow(128)
    with Client(node) as client:
        wait_until(lambda: unless_full(client.produce, "fill", b"room again"), "writing to resume")
        check_nothing_lost(client, load)


def test_full_disk_writes_again_when_a_topic_is_deleted(full_node):
    node, _ = full_node
    with Client(node) as client:
        client.request("delete_topic", topic="fill")
        # The room is given back in the background.
        wait_until(lambda: unless_full(client.create_topic, "next"), "topics to be made again")
        wait_until(lambda: unless_full(client.produce, "next", b"room again"), "writing to resume")
        assert client.fetch_all("next")[-1][2] == b"room again"


def test_full_disk_lets_a_group_read(full_node):
    node, _ = full_node
    sedge, committed = Sedge(node), 0
    for _ in range(3):
        read = sedge.run("consume", "fill", "-g", "readers", "-f", r"%o\n", "-n", "5", ok=False)
        assert list(map(int, read.stdout.split())) == list(range(committed, committed + 5)), read.stderr
        # Now and then a commit still finds room. Otherwise the command says so, and the next one begins anew.
        if b"is full" not in read.stderr:
            committed += 5


def test_full_disk_survives_kill_and_restart(full_node):
    node, load = full_node
    node.restart()
    with Client(node) as client:
        check_nothing_lost(client, load)
    assert Sedge(node).run("topic", "list").returncode == 0


def test_full_disk_still_lets_topics_be_deleted_after_a_kill(full_node):
    """A start needs a fresh segment before it can store anything: one is kept for that."""
    node, _ = full_node
    node.restart()
    with Client(node) as client:
        client.request("delete_topic", topic="fill")
        # The room is given back in the background.
        wait_until(lambda: unless_full(client.create_topic, "next"), "topics to be made again")
        wait_until(lambda: unless_full(client.produce, "next", b"room again"), "writing to resume")


def test_full_disk_lets_topics_be_deleted_after_any_number_of_starts(full_node):
    """Each start begins a segment, and whoever goes on producing must not fill what is kept for that."""
    node, load = full_node
    for _ in range(4):
        node.restart()
        with Client(node) as client:
            with pytest.raises(RequestFailed) as refused:
                for _ in range(1000):
                    client.produce("fill", b"x" * 32_000)
            assert refused.value.error == "disk_full"
            check_nothing_lost(client, load)
    with Client(node) as client:
        client.request("delete_topic", topic="fill")
        wait_until(lambda: unless_full(client.create_topic, "next"), "topics to be made again")


def test_full_disk_gets_room_from_what_is_dead_beside_the_living(small_disk, new_node):
    """Every segment holds a record that is to stay, so that none of them can go as a whole."""
    node = new_node(data=small_disk.path / "data", options=["--segment-bytes", "8MB"]).start()
    kept = []
    with Client(node) as client:
        client.create_topic("settings")
        client.create_topic("telemetry")
        with pytest.raises(RequestFailed) as refused:
            while True:
                kept.append(b"setting %d" % len(kept))
                assert client.produce("settings", kept[-1]) == (0, len(kept) - 1)
                client.produce("telemetry", b"x" * 500_000)
        assert refused.value.error == "disk_full"
        client.request("delete_topic", topic="telemetry")
        wait_until(lambda: unless_full(client.produce, "settings", b"x" * 500_000), "writing to resume")
        assert [value for _, _, value in client.fetch_all("settings")][:len(kept) - 1] == kept[:-1]
    node.kill()
