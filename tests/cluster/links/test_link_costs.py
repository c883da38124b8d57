"""Links in rounds, and what they report of the line."""

import pytest

from harness import Client, Sedge, wait_until
from link_support import (
    LINK_USER,
    add_link_user,
    create_link,
    expect,
    numbered,
    values_of,
    wait_caught_up,
    wait_for_link,
    wait_stalled,
    wait_stored,
    write,
)


@pytest.mark.parametrize("way", ["--push", "--pull"])
def test_records_wait_for_the_round_unless_their_topic_is_raised(new_node, way):
    site, hub = new_node("site").start(), new_node("hub").start()
    source, receiver = (site, hub) if way == "--push" else (hub, site)
    readings, alarms = write(source, "readings", [b"first"]), write(source, "alarms", [b"first"])
    create_link(site, "up", hub, way, "readings", way, "alarms", "--every", "1h", "--priority", "alarms=9")
    first = wait_for_link(site, "up", lambda link: link.get("next_round_in_ms"), "the first round is over")
    readings += write(source, "readings", numbered(0, 100))
    expect(receiver, "alarms", alarms + write(source, "alarms", [b"fire"]))
    assert values_of(receiver, "readings") == [b"first"]

    Sedge(site).run("link", "resume", "up")
    expect(receiver, "readings", readings)
    link = wait_for_link(site, "up", lambda link: link["copied_records"] == 103, "all is reported")
    assert link["wire_bytes"] - first["wire_bytes"] > link["copied_bytes"] - first["copied_bytes"]
    assert link["monthly_wire_bytes"] == pytest.approx(link["wire_bytes"] * 24 * 30, abs=1)


def test_lone_records_are_compressed_against_the_earlier_ones_also_after_a_break(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    values, used = [], {}
    for compression in ("none", "zstd"):
        values += write(site, "t", [b"first"])
        create_link(site, "up", hub, "--push", "t", "--compression", compression, "--replace")
        wait_stored(hub, "t", len(values))
        before = wait_caught_up(site, "up")
        with Client(site) as writer:
            for number in range(30):
                values.append(b'{"sensor": "boiler room", "celsius": %d}' % number)
                writer.produce("t", values[-1])
                wait_stored(hub, "t", len(values))
        copied = before["copied_records"] + 30
        after = wait_for_link(site, "up", lambda link, copied=copied: link["copied_records"] >= copied, "its counts")
        used[compression] = after["wire_bytes"] - before["wire_bytes"]
    assert used["zstd"] < 0.75 * used["none"]

    hub.restart()
    expect(hub, "t", values + write(site, "t", [b"last"]))


@pytest.mark.parametrize("way", ["--push", "--pull"])
def test_one_round_copies_the_moved_keys_of_a_grown_topic(new_node, way):
    site, hub = new_node("site").start(), new_node("hub").start()
    source, receiver = (site, hub) if way == "--push" else (hub, site)
    Sedge(source).run("topic", "create", "t")
    for partitions in (2, 3):
        Sedge(source).run("produce", "t", "-K", "=", stdin=b"".join(b"k%d=v\n" % key for key in range(9)))
        Sedge(source).run("topic", "alter", "t", f"partitions={partitions}")
    create_link(site, "up", hub, way, "t", "--every", "1h")
    wait_stored(receiver, "t", 18)


def test_one_round_settles_a_key_that_both_sides_have_written(new_node):
    sides = [new_node(name).start() for name in ("site", "hub")]
    for side in sides:
        Sedge(side).run("topic", "create", "t", "-c", "cleanup=compact")
        Sedge(side).run("produce", "t", "-K", "=", stdin=f"k={side.address}\n".encode())
    create_link(sides[0], "up", sides[1], "--push", "t", "--pull", "t", "--every", "1h")
    for side in sides:
        wait_until(lambda side=side: len(values_of(side, "t")) > 1, "the other side's value")
    wait_until(lambda: len({values_of(side, "t")[-1] for side in sides}) == 1, "the sides agree")


def test_a_topic_that_is_made_and_purged_between_rounds_has_a_gap(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    write(hub, "old", [b"first"])
    create_link(site, "up", hub, "--pull", "*", "--every", "1h")
    wait_caught_up(site, "up")
    Sedge(site).run("link", "pause", "up")
    wait_for_link(site, "up", lambda link: link["state"] == "paused", "it has hung up")
    write(hub, "new", numbered(0, 2))
    Sedge(hub).run("topic", "purge", "new")
    write(hub, "new", [b"kept"])
    Sedge(site).run("link", "resume", "up")
    wait_for_link(site, "up", lambda link: link["gaps"]["records"] == 2, "it reports the gap")


@pytest.mark.parametrize("way", ["--push", "--pull"])
def test_a_resumed_link_passes_an_oversized_record_that_was_purged(new_node, way):
    site, hub = new_node("site").start(), new_node("hub").start()
    source, receiver = (site, hub) if way == "--push" else (hub, site)
    Sedge(receiver).run("topic", "create", "t", "-c", "max_batch_bytes=1KB")
    write(source, "t", numbered(0, 1, 9_000))
    create_link(site, "up", hub, way, "t")
    wait_stalled(site, "up", "record_too_large")
    Sedge(source).run("topic", "purge", "t")
    write(source, "t", [b"small"])
    Sedge(site).run("link", "resume", "up")
    wait_until(lambda: values_of(receiver, "t") == [b"small"], "the next record")


def test_a_tombstone_waits_for_the_next_round(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    sedge = Sedge(site)
    sedge.run("topic", "create", "t", "-c", "cleanup=compact", "-c", "tombstone_retention=1s")
    sedge.run("produce", "t", "-K", "=", stdin=b"gone=1\n")
    create_link(site, "up", hub, "--push", "t", "--every", "1h")
    wait_caught_up(site, "up")
    sedge.run("produce", "t", "-K", "=", "-Z", stdin=b"gone=\nkept=2\n")
    wait_until(lambda: sedge.run("topic", "compact", "t") and sedge.advice("reader_keeps_records"), "it has expired")
    sedge.run("link", "resume", "up")
    expect(hub, "t", [b"1", b"", b"2"])
    assert wait_caught_up(site, "up")["gaps"]["records"] == 0


def test_a_pulled_topic_that_is_deleted_between_rounds_is_a_gap(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    write(hub, "t", [b"first"])
    create_link(site, "up", hub, "--pull", "t*", "--every", "1h", "--keep-alive", "2h")
    wait_caught_up(site, "up")
    write(hub, "t", [b"unsent"])
    Sedge(hub).run("topic", "delete", "t")
    wait_for_link(site, "up", lambda link: link["gaps"]["records"] == 1, "it reports the gap")


def test_a_rejected_push_counts_its_lag(new_node, keys):
    site, hub = new_node("site").start(), new_node("hub", keys=keys).start()
    add_link_user(hub)
    write(site, "t", [b"first"])
    create_link(site, "up", hub, "--push", "t")
    wait_caught_up(site, "up")
    Sedge(hub).run("acl", "remove", LINK_USER, "manage", "--topic", "*")
    wait_stalled(site, "up", "not_authorized")
    write(site, "t", numbered(0, 3))
    wait_for_link(site, "up", lambda link: link["lag_records"] == 3, "it knows its lag")


@pytest.mark.parametrize("every", ["10ms", "2d", "soon"])
def test_a_bad_round_is_named(node, every):
    done = Sedge(node).run("link", "create", "up", "--remote", node.address, "--push", "t", "--every", every, ok=False)
    assert done.returncode != 0
    assert b"every" in done.stderr
