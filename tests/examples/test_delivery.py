"""The examples of docs/guide/programs.md. `scripts/soak semantics` runs the first three under faults."""

import contextlib
import json
import sqlite3
import sys
from pathlib import Path

import pytest

EXAMPLES = Path(__file__).resolve().parents[2] / "client/examples/python"


@pytest.fixture
def run(start, secured):
    return lambda name, *words: start([sys.executable, "-B", EXAMPLES / f"{name}.py", *words], **secured.variables)


def produce(secured, topic, numbers, keys=1000):
    secured.admin("produce", topic, "-K", ":", stdin=b"".join(b"%d:word %d\n" % (n % keys, n) for n in numbers))


def query(path, statement):
    with contextlib.closing(sqlite3.connect(path)) as database, contextlib.suppress(sqlite3.OperationalError):
        return dict(database.execute(statement))
    return {}  # the example has not created its table yet


@pytest.mark.parametrize("example", ["at_most_once", "at_least_once", "exactly_once"])
def test_a_processor_copies_its_topic_and_continues_after_a_restart(run, secured, example):
    source, target = f"open-{example}", f"open-{example}-target"
    for topic in (source, target):
        secured.admin("topic", "create", topic, "-p", 2)
    secured.admin("acl", "allow", "app", "write", "--transactional-id", "open-*")
    arguments = [source, target, source, *([source] if example == "exactly_once" else [])]

    def results():
        return sorted(secured.admin("consume", target, "-e").splitlines())

    def has_committed(count):
        group = json.loads(secured.admin("--json", "group", "describe", source, ok=False) or "{}")
        return sum(each["committed"] or 0 for each in group.get("partitions", [])) == count

    for count in (100, 200):
        produce(secured, source, range(count - 100, count))
        processor = run(example, *arguments)
        processor.wait_until(lambda count=count: len(results()) >= count and has_committed(count), "the results")
        processor.stop()
        assert processor.errors() == ""
    assert results() == sorted(f"WORD {number}" for number in range(200))


def test_a_second_processor_with_the_same_name_ends_the_first(run, secured):
    for topic in ("open-fenced", "open-fenced-target"):
        secured.admin("topic", "create", topic, "-p", 2)
    secured.admin("acl", "allow", "app", "write", "--transactional-id", "open-*")
    arguments = ["open-fenced", "open-fenced-target", "open-fenced", "open-name"]

    def members():
        return json.loads(secured.admin("--json", "group", "describe", "open-fenced", ok=False) or "{}").get("members")

    first = run("exactly_once", *arguments)
    produce(secured, "open-fenced", range(10))
    first.wait_until(lambda: len(secured.admin("consume", "open-fenced-target", "-e").splitlines()) == 10, "results")
    second = run("exactly_once", *arguments)
    second.wait_until(lambda: [len(each["partitions"]) for each in members()] == [1, 1], "each has a partition")
    produce(secured, "open-fenced", range(10, 50))
    assert first.wait() == 1 and "Traceback" not in first.errors()
    second.wait_until(lambda: len(secured.admin("consume", "open-fenced-target", "-e").splitlines()) >= 50, "results")
    assert sorted(secured.admin("consume", "open-fenced-target", "-e").splitlines()) == sorted(
        f"WORD {number}" for number in range(50)
    )


def test_counts_in_sqlite_stay_exact_over_a_kill_and_with_a_second_process(run, secured, tmp_path):
    secured.admin("topic", "create", "open-counted", "-p", 3)
    path, counts = tmp_path / "counts.db", "SELECT key, count FROM counts"
    produce(secured, "open-counted", range(3000), keys=10)
    first = run("sqlite_offsets", "open-counted", path)
    first.wait_until(lambda: query(path, counts), "the first counts")
    first.kill()
    twins = [run("sqlite_offsets", "open-counted", path) for _ in range(2)]
    for end in (3500, 4000):
        produce(secured, "open-counted", range(end - 500, end), keys=10)
        twins[0].wait_until(lambda end=end: sum(query(path, counts).values()) >= end, "all counts")
    for twin in twins:
        twin.kill()
    assert query(path, counts) == {b"%d" % key: 400 for key in range(10)}


def test_an_upsert_in_sqlite_ignores_records_that_come_again(run, secured, tmp_path):
    secured.admin("topic", "create", "open-latest")
    path, latest = tmp_path / "latest.db", "SELECT key, value FROM latest"
    expected = {b"%d" % key: b"word %d" % (90 + key) for key in range(10)}
    produce(secured, "open-latest", range(100), keys=10)
    first = run("sqlite_upsert", "open-latest", path, "open-latest")
    first.wait_until(lambda: query(path, latest) == expected, "the latest values")
    first.kill()

    with contextlib.closing(sqlite3.connect(path)) as database:
        database.execute("CREATE TRIGGER again BEFORE UPDATE ON latest BEGIN SELECT RAISE(ABORT, 'updated'); END")
    secured.admin("produce", "open-latest", "-k", "last", stdin=b"word\n")
    second = run("sqlite_upsert", "open-latest", path, "open-from-the-start")
    second.wait_until(lambda: query(path, latest) == {**expected, b"last": b"word"}, "the new key")
    second.stop()
