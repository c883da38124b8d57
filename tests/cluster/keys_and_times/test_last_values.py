"""`sedge kv` and the keys of the HTTP API."""

import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import Mesh, Sedge, wait_until
from http_client import Api
from open_transaction import open_transaction

TABLE = ["-c", "cleanup=compact", "-c", "partitions_fixed=true"]


def refusal(sedge, *words, code=1):
    done = sedge.run(*words, ok=False)
    assert done.returncode == code, done.stderr
    return done.stderr.decode()


def fill(sedge, topic, pairs, *options):
    lines = "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in pairs)
    sedge.run("produce", topic, "--input", "json", *options, stdin=lines.encode())


@pytest.mark.parametrize("settings", [["-c", "retention=7d"], TABLE], ids=["log", "compacted"])
def test_get_list_and_delete_hold_through_a_restart(node, settings):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 3, *settings)
    fill(sedge, "t", [(f"dev/{n % 50}/t", str(n)) for n in range(5000)], "-z", "zstd")
    sedge.run("kv", "put", "t", "dev/1/t", stdin=b"two\nlines")
    sedge.run("kv", "delete", "t", "dev/2/t")
    for _ in range(2):
        assert sedge.lines("kv", "get", "t", "dev/7/t") == ["4957"]
        assert sedge.json("kv", "get", "t", "dev/1/t")["value"] == "two\nlines"
        assert "has no value" in refusal(sedge, "kv", "get", "t", "dev/2/t")
        assert "has no value" in refusal(sedge, "kv", "get", "t", "dev/+/t")
        assert sedge.lines("kv", "list", "t", "dev/1/#", "+/2/+", "dev/3/t") == [
            "dev/1/t\ttwo\\nlines",
            "dev/3/t\t4953",
        ]
        assert len(sedge.lines("kv", "list", "t")) == 49
        if settings == TABLE:
            sedge.run("topic", "compact", "t")
        node.restart()


def test_advice_names_the_cost_of_compaction_and_the_wildcards(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "log", "-c", "retention=7d")
    assert "for good" in refusal(sedge, "kv", "put", "log", "k", "v", "--if-absent")
    assert "for good" in refusal(sedge, "topic", "compact", "log")
    assert b"/#" in sedge.run("kv", "list", "log", "h/*").stderr
    sedge.run("kv", "put", "log", "h/*", "v")
    assert b"/#" not in sedge.run("kv", "list", "log", "h/*").stderr


def test_a_condition_names_the_present_offset(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", *TABLE)
    sedge.run("topic", "create", "log")
    assert "cleanup=compact partitions_fixed=true" in refusal(sedge, "kv", "put", "log", "k", "v", "--if-absent")
    assert "has no value" in refusal(sedge, "kv", "put", "t", "k", "v", "--if-offset", 0)
    assert sedge.json("kv", "put", "t", "k", "first", "--if-absent")["offset"] == 0
    assert "offset 0" in refusal(sedge, "kv", "put", "t", "k", "v", "--if-absent")
    sedge.run("kv", "put", "t", "k", "second", "--if-offset", 0)
    assert "offset 1" in refusal(sedge, "kv", "delete", "t", "k", "--if-offset", 0)
    sedge.run("kv", "delete", "t", "k", "--if-offset", 1)
    sedge.run("kv", "put", "t", "k", "third", "--if-absent")
    assert sedge.lines("consume", "t", "-e") == ["first", "second", "", "third"]
    assert sedge.lines("consume", "log", "-e") == []
    assert "partitions_fixed" in refusal(sedge, "topic", "alter", "t", "partitions=2")


@pytest.mark.parametrize("settings", [[], ["-c", "cleanup=compact"]], ids=["log", "compacted"])
def test_keys_keep_their_values_when_partitions_are_added(node, settings):
    sedge, api, values = Sedge(node), Api(node), {}
    sedge.run("topic", "create", "t", *settings)
    for partitions in (2, 3, 5):
        changed = {f"k{n}": f"before {partitions}" for n in range(0, 30, partitions - 1)}
        fill(sedge, "t", changed.items())
        values |= changed
        sedge.run("topic", "alter", "t", f"partitions={partitions}")
    for key in ("k1", "k2", "k4", "k8"):
        sedge.run("kv", "delete", "t", key)
        del values[key]
    assert dict(each.split("\t") for each in sedge.lines("kv", "list", "t")) == values
    found = {f"k{n}": api.request("GET", f"/topics/t/keys/k{n}") for n in range(30)}
    assert {key: body.decode() for key, (status, body) in found.items() if status == 200} == values


def test_a_key_whose_tombstone_is_gone_does_not_get_the_next_record(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", *TABLE, "-c", "tombstone_retention=0s")
    fill(sedge, "t", [("first", "1"), ("deleted", None), ("next", "2")])
    assert sedge.lines("kv", "get", "t", "first") == ["1"]  # the index now knows the tombstone

    def has_no_tombstone():
        sedge.run("topic", "compact", "t")
        return len(sedge.lines("consume", "t", "-e", "--json")) == 2

    wait_until(has_no_tombstone, "the tombstone is gone")
    assert sedge.run("kv", "get", "t", "deleted", ok=False).stdout == b""


def test_an_offset_from_a_former_partition_does_not_pass_a_condition_twice(node):
    sedge, keys = Sedge(node), [f"k{n}" for n in range(6)]
    for key in keys:
        sedge.run("topic", "create", key, "-c", "cleanup=compact")
        sedge.run("kv", "put", key, key, "old")
        sedge.run("topic", "alter", key, "partitions=2", "partitions_fixed=true")
        assert "offset 0" in refusal(sedge, "kv", "put", key, key, "v", "--if-absent")
        sedge.run("kv", "put", key, key, "first", "--if-offset", 0)
        assert "offset 1" in refusal(sedge, "kv", "put", key, key, "second", "--if-offset", 0)
    node.restart()
    found = [sedge.json("kv", "get", key, key) for key in keys]
    assert {(each["value"], each["partition"]) for each in found} == {("first", 0), ("first", 1)}
    assert all(sorted(sedge.lines("consume", key, "-e")) == ["first", "old"] for key in keys)


def test_a_get_shows_the_headers_as_a_read_does(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    headers = [{"name": "a", "value": "1"}, {"name": "a", "value_base64": "/w=="}, {"name": "nil", "value": None}]
    sedge.run(
        "produce", "t", "--input", "json", stdin=json.dumps({"key": "k", "value": "v", "header_list": headers}).encode()
    )
    found = sedge.json("kv", "get", "t", "k")
    assert found.pop("version").startswith("0.") and found == sedge.json("consume", "t", "-e")


def test_a_watch_prints_the_present_values_and_then_each_change(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 2, *TABLE)
    fill(sedge, "t", [("a/1", "old"), ("a/1", "now"), ("b/1", "other")])
    with sedge.spawn("kv", "watch", "t", "a/#", stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
        try:
            assert watch.stdout.readline() == b"a/1\tnow\n" and b"1 key has a value" in watch.stderr.readline()
            node.restart()
            fill(sedge, "t", [("b/1", "other"), ("a/1", "new"), ("a/1", None)])
            assert [watch.stdout.readline(), watch.stdout.readline()] == [b"a/1\tnew\n", b"a/1\n"]
        finally:
            watch.kill()


def test_a_search_says_that_it_has_not_seen_everything(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-c", "retention=7d")
    sedge.run("kv", "put", "t", "old", "value")
    sedge.run("produce", "t", "-k", "busy", "-z", "none", stdin=(b"x" * 999 + b"\n") * 80_000)
    assert "only a compacted topic has an index" in refusal(sedge, "kv", "get", "t", "old", code=5)
    assert Api(node).status("/topics/t/keys/old") == 422
    assert sedge.lines("consume", "t", "--key", "old", "-e") == ["value"]


def test_a_silent_key_is_listed_behind_a_million_newer_records(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", "--input", "json", stdin=b'{"key": "dead", "value": "1", "timestamp": "-3d"}')
    sedge.run("produce", "t", "-k", "busy", "-z", "lz4", stdin=b"2\n" * 1_000_100)
    assert sedge.lines("kv", "list", "t", "--older-than", "1h") == ["dead\t1"]
    page = Api(node).get("/topics/t/keys?older_than=1h")
    assert page["complete"] and [each["key"] for each in page["records"]] == ["dead"]


def test_an_index_beyond_its_budget_is_refused_and_reported(new_node):
    node = new_node(options=["--key-index-memory", "1MB"]).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", *TABLE)
    fill(sedge, "t", [(f"k{n}", "v") for n in range(100_000)])
    assert sedge.lines("kv", "get", "t", "k1") == ["v"]
    assert "--key-index-memory" in refusal(sedge, "kv", "put", "t", "k", "v", "--if-absent")
    assert "key" in wait_until(lambda: sedge.advice("at_limit"), "health names the limit")
    sedge.run("kv", "put", "t", "k1", "still written")
    node.stop()
    node.options = [each if each != "1MB" else "16MB" for each in node.options]
    node.start()
    assert sedge.lines("kv", "get", "t", "k1") == ["still written"]


def test_a_counter_loses_no_step_when_its_leader_is_killed(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", 1, 3, cleanup="compact", partitions_fixed="true")
    sedge, steps = Sedge(*mesh.nodes), []
    sedge.run("kv", "put", "t", "n", "0")

    def count():
        while len(steps) < 60:
            found = sedge.json("kv", "get", "t", "n")
            done = sedge.run("kv", "put", "t", "n", int(found["value"]) + 1, "--if-offset", found["offset"], ok=False)
            assert done.returncode == 0 or b"condition does not hold" in done.stderr, done.stderr
            if done.returncode == 0:
                steps.append(int(found["value"]) + 1)

    with ThreadPoolExecutor() as pool:
        counters = [pool.submit(count) for _ in range(3)]
        wait_until(lambda: len(steps) >= 20, "the counters are at work")
        mesh.leader("t").kill()
        for each in counters:
            each.result()
    assert sorted(steps) == list(range(1, len(steps) + 1))
    assert sedge.lines("kv", "get", "t", "n") == [str(len(steps))]


def test_http_has_entity_tags(node):
    api, path = Api(node), "/topics/t/keys/boiler/set%20point"
    Sedge(node).run("topic", "create", "t", "-p", 2, *TABLE)
    assert api.refusal("GET", path).startswith("404 unknown_key")
    assert api.request("PUT", path, b"21", If_Match="*")[0] == 412
    assert api.request("PUT", path, b"21", If_None_Match="*")[0] == 200
    first = api.headers["ETag"]
    assert first.startswith('"0.')
    assert api.request("PUT", path, b"22", If_None_Match="*")[0] == 412 and api.headers["ETag"] == first
    assert api.request("GET", path) == (200, b"21") and api.status(path, If_None_Match='"0"') == 304
    assert api.request("PUT", path, large := b"\xff" * 200_000, If_Match='"0"')[0] == 200
    assert api.request("GET", path) == (200, large) and api.headers["Content-Type"] == "application/octet-stream"
    assert api.get(path + "?format=json")["key"] == "boiler/set point"
    assert [api.request("DELETE", path, If_Match=tag)[0] for tag in ("x", '"0"', '"1"')] == [400, 412, 200]
    assert api.status(path) == 404


def test_http_lists_keys_in_pages_and_goes_on_with_their_changes(node):
    api, sedge, keys = Api(node), Sedge(node), sorted(f"a/{n} &" for n in range(25))
    sedge.run("topic", "create", "t", "-p", 3, *TABLE)
    fill(sedge, "t", [(key, "v") for key in [*keys, "a/gone", "b"]] + [("a/gone", None)])
    pages = [api.get("/topics/t/keys?key=a/%23&limit=10")]
    while pages[-1]["after"]:
        pages.append(api.get(f"/topics/t/keys?key=a/%23&limit=10&after={pages[-1]['after']}"))
    assert [each["key"] for page in pages for each in page["records"]] == keys
    fill(sedge, "t", [("b", "hidden"), ("a/1", "new")])
    assert api.values(f"/topics/t/records?key=a/%23&wait=60s&offset={pages[0]['next']}") == ["new"]
    assert "%23" in api.refusal("GET", "/topics/t/keys?key=a/%23/b")


def test_older_than_lists_the_keys_whose_last_value_is_old(node):
    api, sedge = Api(node), Sedge(node)
    sedge.run("topic", "create", "t", "-p", 3)
    now_ms, two_hours_ms = int(time.time() * 1000), 7_200_000
    keys, silent = [f"a/{n:02}" for n in range(30)], ["a/11", "a/12", "a/29"]
    old = [{"key": key, "value": "old", "timestamp_ms": now_ms - two_hours_ms} for key in [*keys, "b", "a/deleted"]]
    ahead = {"key": "a/ahead", "value": "x", "timestamp_ms": now_ms + 60_000}
    api.ok("POST", "/topics/t/records?input=json", [*old, ahead])
    fill(sedge, "t", [(key, "new") for key in keys if key not in silent])
    sedge.run("kv", "delete", "t", "a/deleted")

    assert sedge.lines("kv", "list", "t", "a/#", "--older-than", "1h", "-f", "%k\\n") == silent
    assert sedge.json("kv", "list", "t", "b", "--older-than", "1h")["value"] == "old"
    for age in ("3h", "36500d"):
        assert sedge.lines("kv", "list", "t", "--older-than", age) == []
        assert api.values(f"/topics/t/keys?older_than={age}") == []
    assert "--older-than" in refusal(sedge, "kv", "list", "t", "--older-than", "soon", code=2)

    path = "/topics/t/keys?key=a/%23&older_than=1h&limit=4"
    pages = [api.get(path)]
    while pages[-1]["after"]:
        pages.append(api.get(f"{path}&after={pages[-1]['after']}"))
    assert [each["key"] for page in pages for each in page["records"]] == silent
    assert "is not a duration" in api.refusal("GET", "/topics/t/keys?older_than=soon")


def test_an_open_transaction_makes_no_answer_stale(node):
    api, sedge = Api(node), Sedge(node)
    sedge.run("topic", "create", "t", *TABLE)
    sedge.run("kv", "put", "t", "k", "old")
    with open_transaction(sedge, "t", "line", b"x\n", "-k", "other"):
        sedge.run("kv", "put", "t", "k", "new")
        assert "transaction_pending" in api.refusal("GET", "/topics/t/keys")
        assert Sedge(node, timeout="1s").run("kv", "get", "t", "k", ok=False).stdout == b""
    assert api.values("/topics/t/keys") == sedge.lines("kv", "get", "t", "k") == ["new"]


def test_without_a_majority_no_read_passes_for_an_absent_key_and_each_names_the_cause(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", cleanup="compact")
    leader = mesh.leader("t")
    Sedge(leader).run("kv", "put", "t", "k", "v")
    for each in set(mesh.nodes) - {leader}:
        each.kill()
    wait_until(lambda: sum(each["state"] == "dead" for each in mesh.info(leader)) == 2, "the leader misses both")
    sedge = Sedge(leader, timeout="12s")
    with ThreadPoolExecutor() as pool:
        for said in pool.map(lambda words: refusal(sedge, "kv", *words, code=4), [("get", "t", "k"), ("list", "t")]):
            assert "majority of the voters" in said


def test_arguments_arrive_as_they_were_typed(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", *TABLE)
    for word in (
        "++",
        "[a,b]",
        "[]",
        "{}",
        "%%",
        "a=",
        "get",
        "topic",
        "help",
        "-",
        "-5",
        " ",
        "'a'",
        "$SYS",
        "\udcff",
    ):
        sedge.run("kv", "put", "t", word, word, stdin=b"not this")
        assert sedge.run("kv", "get", "t", word).stdout == os.fsencode(word) + b"\n"
    assert sedge.lines("kv", "list", "t", "[a,b]", "[]") == ["[]\t[]", "[a,b]\t[a,b]"]
    sedge.run("kv", "put", "t", "--", "--json=", "", stdin=b"not this")
    assert sedge.run("kv", "get", "t", "--", "--json=").stdout == b"\n"
    assert "'++' is one argument too many" in refusal(sedge, "topic", "delete", "t", "++", code=2)
    assert "must be a version" in refusal(sedge, "kv", "put", "t", "k", "--if-offset=", "0", code=2)
    assert "--key" in refusal(sedge, "produce", "t", "--key=", code=2)


def test_a_delete_takes_no_filter(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", *TABLE)
    fill(sedge, "t", [("a/1", "kept"), ("a/+", "an odd key")])
    assert "not a filter" in refusal(sedge, "kv", "delete", "t", "a/#")
    assert sedge.lines("kv", "delete", "t", "a/+") == ["deleted at offset 2"]
    assert sedge.lines("kv", "list", "t") == ["a/1\tkept"]


def test_a_put_takes_no_key_that_a_get_refuses(node):
    sedge, longest = Sedge(node), "k" * 65_535
    sedge.run("topic", "create", "t", "-p", 2, *TABLE)
    sedge.run("kv", "put", "t", longest, "v")
    assert sedge.lines("kv", "get", "t", longest) == ["v"]
    assert "at most 65535" in refusal(sedge, "kv", "put", "t", longest + "k", "v")
    fill(sedge, "t", [(longest + "k", "produced")])
    sedge.run("kv", "delete", "t", longest + "k")
    assert len(sedge.lines("kv", "list", "t")) == 1
