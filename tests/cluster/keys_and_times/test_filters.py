"""Filters by key and time in the node: for readers, groups, links, plain sockets and HTTP."""

import json
import random

import pytest
import zmq

from harness import Client, Sedge, wait_until
from harness.plain import committed, configure, free_endpoint, receive
from http_client import Api
from link_support import create_link, wait_caught_up
from mqtt_support import stored

HOUR_MS = 3_600_000
START_MS = 1_800_000_000_000


def fill(sedge, records, *options):
    """Each record is its key, its hour and its value."""
    lines = [
        {"key": key, "timestamp_ms": START_MS + int(hour * HOUR_MS), "value": value} for key, hour, value in records
    ]
    sedge.run(
        "produce", "t", "--input", "json", *options, stdin="".join(json.dumps(each) + "\n" for each in lines).encode()
    )


def hours(first, end):
    return ["--from", START_MS + first * HOUR_MS, "--to", START_MS + end * HOUR_MS]


def test_a_time_range_has_each_record_however_late_it_came(new_node):
    node = new_node(options=["--segment-bytes", "8MB"]).start()
    sedge, draw = Sedge(node), random.Random(1)
    sedge.run("topic", "create", "t")
    records = [(f"k{n % 7}", n / 4000, f"{n:0500}") for n in range(48_000)]
    for place in draw.sample(range(len(records)), 6):
        records[place] = (records[place][0], draw.choice([-9000, 0.5, 5.5, 9000]), records[place][2])
    fill(sedge, records, "-z", "none")
    for end in (lambda: None, node.restart, lambda: (node.kill(), node.start())):
        end()
        for first, last in ((0, 1), (5, 6), (11, 10_000), (-10_000, 0), (20, 21)):
            wanted = [(key, value) for key, hour, value in records if first <= hour < last]
            assert sedge.lines("consume", "t", "-e", *hours(first, last)) == [value for _, value in wanted]
        assert sedge.lines("consume", "t", "-e", "--key", "k3", *hours(5, 6)) == [
            value for key, hour, value in records if key == "k3" and 5 <= hour < 6
        ]


def test_commands_that_go_by_position_say_what_they_may_miss(node):
    sedge, time = Sedge(node), f"@{START_MS + 2 * HOUR_MS}"
    sedge.run("topic", "create", "t")
    fill(sedge, [("k", hour, str(hour)) for hour in (1, 2, 3)])
    assert sedge.run("consume", "t", "--until", time).stderr == b""
    fill(sedge, [("k", 0, "late")])
    assert b"--from" in sedge.run("consume", "t", "-o", time, "-e").stderr
    for words in (["consume", "t", "--until", time], ["topic", "purge", "t", "--before", time]):
        done = sedge.run(*words, ok=False)
        assert done.returncode == 5 and b"earlier time" in done.stderr


def test_a_group_commits_past_what_its_filter_hides(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 2)
    fill(sedge, [(f"{'a' if n in (3, 500) else 'b'}/1", 0, str(n)) for n in range(1000)])
    assert sedge.lines("consume", "t", "-g", "g", "--key", "a/+", "-e") == ["3", "500"]
    with Client(node) as client:
        assert committed(client, "g") == 1000
    fill(sedge, [("b/1", 0, "hidden"), ("a/2", 0, "new")])
    assert sedge.lines("consume", "t", "-g", "g", "--key", "a/+", "-e") == ["new"]


def test_http_filters(node):
    sedge, api = Sedge(node), Api(node)
    sedge.run("topic", "create", "t")
    fill(sedge, [("a/1", 3, "x"), ("b", 1, "y"), ("a/2", 1, "z"), (None, 1, "none"), ("a/3", 2, "end")])
    assert api.values("/topics/t/records?key=a/%2B&key=b") == ["x", "y", "z", "end"]
    assert api.values(f"/topics/t/records?key=a/%23&from={START_MS}&to={START_MS + 2 * HOUR_MS}") == ["z"]
    assert api.get("/topics/t/records?key=nothing")["partitions"][0]["next_offset"] == 5
    assert "before 'from'" in api.refusal("GET", "/topics/t/records?from=-1h&to=-2h")


def test_plain_sockets_send_only_their_keys(new_node, sockets):
    node = configure(new_node(), {"socket": "push", "bind": (out := free_endpoint()), "keys": ["a/#"]}).start()
    Sedge(node).run("topic", "create", "t", "--if-not-exists")
    fill(Sedge(node), [("b", 0, "x"), ("a/1", 0, "y"), ("b", 0, "x"), ("a", 0, "z"), ("b", 0, "x")])
    assert receive(sockets.open(zmq.PULL, out), 2) == [[b"a/1", b"y"], [b"a", b"z"]]
    with Client(node) as client:
        (group,) = wait_until(lambda: client.request("list_groups").fields["groups"], "the socket's group")
        wait_until(lambda: committed(client, group["group"]) == 5, "it commits past the last record")


@pytest.mark.parametrize("direction", ["--push", "--pull"])
def test_a_link_copies_only_its_keys_and_reports_no_gap(new_node, direction):
    site, hub = new_node("site").start(), new_node("hub").start()
    source, target = (site, hub) if direction == "--push" else (hub, site)
    Sedge(source).run("topic", "create", "t")
    fill(Sedge(source), [("oslo/a", 0, "1"), ("rome/a", 0, "2"), ("oslo/b", 0, "3"), ("rome/a", 0, "4")])
    create_link(site, "up", hub, direction, "t", "--key", "oslo/#")
    wait_caught_up(site, "up")
    site.restart()
    fill(Sedge(source), [("rome/a", 0, "5"), ("oslo/a", 0, "6"), ("rome/a", 0, "7")])
    wait_until(lambda: len(stored(target, "t")) == 3, "the copies")
    link = wait_caught_up(site, "up")
    assert stored(target, "t") == [("oslo/a", "1"), ("oslo/b", "3"), ("oslo/a", "6")]
    assert (link["keys"], link["gaps"]["records"], link["lag_records"]) == (["oslo/#"], 0, 0)


@pytest.mark.parametrize("key", ["a\tb", "\ufeffid", "k\udcfchl"], ids=["tab", "byte order mark", "Latin-1"])
def test_a_filter_matches_a_key_that_cannot_be_printed(node, key):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-c", "retention=7d")
    sedge.run("kv", "put", "t", key, "wanted")
    sedge.run("kv", "put", "t", "other", "x")
    assert sedge.lines("consume", "t", "-e", "--key", key) == ["wanted"]
    (line,) = sedge.run("--json", "kv", "list", "t", key).stdout.splitlines()
    assert json.loads(line)["value"] == "wanted"


def test_a_link_keeps_its_filter_as_it_was_given(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    Sedge(site).run("topic", "create", "t")
    key = "\t" * 600  # would be too long if it were escaped
    fill(Sedge(site), [("other", 0, "1"), (key, 0, "2")])
    create_link(site, "up", hub, "--push", "t", "--key", key)
    assert wait_caught_up(site, "up")["keys"] == [key]
    assert stored(hub, "t") == [(key, "2")]
    done = Sedge(site).run("link", "create", "x", "--remote", "127.0.0.1:1", "--push", "t", "--key", "\udcfc", ok=False)
    assert done.returncode == 2 and b"UTF-8" in done.stderr


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        (["--key", "a/#/b"], "last level"),
        (["--key", "a+"], "level"),
        (["--key", ""], "filter"),
        ([word for n in range(17) for word in ("--key", n)], "16"),
        (["--from", "-1h", "--to", "-2h"], "before"),
        (["--from", "soon"], "ISO 8601"),
    ],
)
def test_a_bad_filter_is_named(node, words, cause):
    done = Sedge(node).run("consume", "t", "-e", *words, ok=False)
    assert done.returncode == 2 and cause in done.stderr.decode()
