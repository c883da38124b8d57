"""`sedge produce --transactional-id`, `sedge transaction`, and what `sedge consume` makes of transactions."""

import json
import signal
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import Mesh, Sedge, wait_until
from harness.node import PATIENCE_S, Node


class OpenTransaction:
    """A `sedge produce` whose input has not ended."""

    def __init__(self, sedge: Sedge, *options: str) -> None:
        words = ("produce", "t", "-v", "-K", ":", "--transactional-id", "import", *options)
        pipe = subprocess.PIPE
        self.process = sedge.spawn(*words, stdin=pipe, stdout=pipe, stderr=pipe)

    def send(self, *values: object) -> None:
        """Returns once the records are acknowledged."""
        self.process.stdin.write(keyed(*values))
        self.process.stdin.flush()
        for _ in values:
            assert self.process.stdout.readline().startswith(b"line "), self.process.stderr.read()

    def end(self, *values: object) -> tuple[int, str]:
        _, errors = self.process.communicate(keyed(*values), timeout=2 * PATIENCE_S)
        return self.process.returncode, errors.decode()


Opener = Callable[..., OpenTransaction]


@pytest.fixture
def open_transaction() -> Iterator[Opener]:
    opened: list[OpenTransaction] = []

    def start(sedge: Sedge, *options: str) -> OpenTransaction:
        opened.append(OpenTransaction(sedge, *options))
        return opened[-1]

    yield start
    for each in opened:
        each.process.kill()
        each.process.wait()


@pytest.fixture
def sedge(node: Node) -> Sedge:
    command = Sedge(node)
    command.run("topic", "create", "t")
    return command


def keyed(*values: object) -> bytes:
    return "".join(f"{value}:{value}\n" for value in values).encode()


def commit(sedge: Sedge, *values: object) -> None:
    sedge.run("produce", "t", "-K", ":", "--transactional-id", "import", stdin=keyed(*values))


def read(sedge: Sedge, *options: object) -> list[str]:
    return sedge.lines("consume", "t", "-e", *options)


def listed(sedge: Sedge, *options: str) -> dict[str, dict]:
    return {each["transactional_id"]: each for each in sedge.json("transaction", "list", *options)["transactions"]}


def test_a_log_that_ends_with_markers_and_aborted_records_is_read_to_its_end(
    sedge: Sedge, open_transaction: Opener
) -> None:
    done = sedge.run("--json", "produce", "t", "--transactional-id", "import", stdin=b"a\nb\n")
    assert json.loads(done.stdout) == {"transactional_id": "import", "outcome": "committed", "records": 2}
    commit(sedge, "c")
    interrupted = open_transaction(sedge)
    interrupted.send("x", "y")
    interrupted.process.send_signal(signal.SIGINT)
    code, errors = interrupted.end()
    assert code == 5 and "signal" in errors and "aborted: no record is committed" in errors

    assert read(sedge, "-f", "%o %v\\n") == ["0 a", "1 b", "3 c"]
    assert read(sedge, "--isolation", "uncommitted") == ["a", "b", "c", "x", "y"]
    assert read(sedge, "-o", -2) == ["b", "c"]
    assert read(sedge, "-o", -2, "--isolation", "uncommitted") == ["x", "y"]
    assert sedge.lines("consume", "t", "--until", 3) == ["a", "b"]
    assert sedge.lines("consume", "t", "--until", "end") == ["a", "b", "c"]
    assert sedge.lines("consume", "t", "--wait", "200ms") == ["a", "b", "c"]
    assert read(sedge, "-g", "g", "-n", 2) == ["a", "b"]
    assert read(sedge, "-g", "g") == ["c"]
    assert sedge.json("group", "list")["groups"][0]["lag"] == 0


def test_a_line_that_fails_aborts_the_transaction(sedge: Sedge) -> None:
    lines = keyed(*range(5000)) + b"no key\n" + keyed("later")
    done = sedge.run("--json", "produce", "t", "-K", ":", "--transactional-id", "import", stdin=lines, ok=False)
    assert done.returncode == 5 and json.loads(done.stdout)["outcome"] == "aborted"
    assert b"has no ':'" in done.stderr and b"1 record was not acknowledged: line 5001" in done.stderr
    commit(sedge, "a")
    assert read(sedge) == ["a"]


def test_a_killed_producer_holds_readers_back_until_an_operator_aborts(
    node: Node, sedge: Sedge, open_transaction: Opener
) -> None:
    commit(sedge, "a")
    killed = open_transaction(sedge, "--transaction-timeout", "1h")
    killed.send("x")
    killed.process.kill()
    sedge.run("produce", "t", stdin=b"b\n")

    waiting = sedge.spawn("consume", "t", "-n", 2, "--wait", "1m", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    patient = [
        Sedge(node, timeout="1h").spawn("consume", "t", *stop, stdout=subprocess.PIPE)
        for stop in (["-e"], ["--until", "end"], ["--until", "@now"])
    ]
    for options in (["-e"], ["-e", "-o", -1], ["-e", "-g", "g"], ["--wait", "1s"]):
        held = Sedge(node, timeout="3s").run("consume", "t", *options, ok=False)
        assert (held.returncode, held.stdout) == (5, b"a\n") and b"an open transaction holds back" in held.stderr
    assert b"the records of t partition 0 from offset 2" in held.stderr
    assert sedge.json("group", "list")["groups"][0]["lag"] == 0
    assert sedge.json("group", "describe", "g")["partitions"][0]["lag"] == 0
    assert sedge.json("topic", "describe", "t")["partitions"][0]["stable_end"] == 2
    assert b"STABLE_END" in sedge.run("topic", "describe", "t").stdout
    wait_until(lambda: listed(sedge).get("import", {}).get("state") == "open", "the transaction is listed")
    assert listed(sedge)["import"]["partitions"] == [{"topic": "t", "partition": 0}]

    mistyped = sedge.run("transaction", "abort", "imprt", ok=False)
    assert mistyped.returncode == 1 and b"did you mean 'import'" in mistyped.stderr
    assert b"waiting: an open transaction holds back" in waiting.stderr.readline()
    assert sedge.json("transaction", "abort", "import")["aborted"]
    assert waiting.communicate(timeout=PATIENCE_S)[0] == b"a\nb\n"
    for each in patient:
        assert (each.communicate(timeout=PATIENCE_S)[0], each.returncode) == (b"a\nb\n", 0)
    wait_until(lambda: not listed(sedge), "the abort is complete")
    assert listed(sedge, "--all")["import"]["state"] == "idle"
    assert not sedge.json("transaction", "abort", "import")["aborted"]


def test_a_transaction_that_times_out_cannot_commit(sedge: Sedge, open_transaction: Opener) -> None:
    slow = open_transaction(sedge, "--transaction-timeout", "500ms")
    slow.process.stdin.write(keyed("x"))
    slow.process.stdin.flush()
    assert sedge.lines("consume", "t", "-n", 1, "--isolation", "uncommitted") == ["x"]
    sedge.run("produce", "t", stdin=b"a\n")
    assert sedge.lines("consume", "t", "-n", 1) == ["a"]
    code, errors = slow.end()
    assert code == 5 and "--transaction-timeout" in errors
    assert read(sedge) == ["a"]


@pytest.mark.parametrize("more", [(), ("y",)], ids=["commits", "writes"])
def test_a_zombie_is_fenced(sedge: Sedge, open_transaction: Opener, more: tuple[str, ...]) -> None:
    zombie = open_transaction(sedge)
    zombie.send("x")
    commit(sedge, "a")
    code, errors = zombie.end(*more)
    assert code == 1 and "[fenced" in errors and "no record is committed" in errors
    assert sedge.lines("consume", "t", "--until", 4) == ["a"]


def test_a_transaction_commits_although_its_coordinator_is_killed(
    new_node: Callable[..., Node], open_transaction: Opener
) -> None:
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=6)
    sedge = Sedge(*mesh.nodes)
    transaction = open_transaction(sedge, "--transaction-timeout", "10m")
    transaction.send(*range(100))
    mesh.wait_in_sync("__groups", 3)
    assert sedge.run("consume", "t", "--wait", "1s", ok=False).stdout == b""
    mesh.leader("__groups").kill()
    code, errors = transaction.end(*range(100, 200))
    assert code == 0 and "200 records committed" in errors
    wait_until(lambda: len(read(sedge)) >= 200, "every partition has its marker")
    assert sorted(map(int, read(sedge))) == list(range(200))


@pytest.mark.parametrize("codec", ["gzip", "snappy"])
def test_tombstones_and_null_headers_survive_a_copy(sedge: Sedge, codec: str) -> None:
    header_list = [{"name": "h", "value": None}, {"name": "h", "value": ""}]
    records = [
        {"key": "a", "value": "v" * 1000, "headers": {"none": None, "unit": "C"}, "timestamp_ms": 1},
        {"key": "a", "value": None, "headers": {"h": [None, ""]}, "header_list": header_list, "timestamp_ms": 2},
    ]
    sedge.run("produce", "t", "--input", "json", "-z", codec, stdin="\n".join(map(json.dumps, records)).encode())
    printed = [json.loads(line) for line in read(sedge, "--json")]
    assert printed == [{"topic": "t", "partition": 0, "offset": i, **each} for i, each in enumerate(records)]
    assert read(sedge, "-f", "%h\\n") == ["none,unit=C", "h,h="]


def test_a_record_without_a_key_fails_alone_in_a_compacted_topic(sedge: Sedge) -> None:
    sedge.run("topic", "alter", "t", "cleanup=compact")
    lines = b'{"key": "a", "value": "1"}\n{"value": "2"}\n{"key": "b", "value": "3"}\n'
    done = sedge.run("produce", "t", "--input", "json", stdin=lines, ok=False)
    assert done.returncode == 5 and b"needs a key" in done.stderr and b"acknowledged: line 2" in done.stderr
    assert read(sedge) == ["1", "3"]


def test_wrong_options_are_refused_before_anything_is_sent(sedge: Sedge) -> None:
    for options, cause in (
        (("--transactional-id", ""), b"transactional id"),
        (("--transactional-id", "a", "--acks", "1"), b"--acks all"),
        (("--transactional-id", "a", "--transaction-timeout", "2h"), b"between 100ms and 1h"),
        (("--transaction-timeout", "5s"), b"--transactional-id"),
    ):
        done = sedge.run("produce", "t", *options, stdin=b"a\n", ok=False)
        assert done.returncode == 2 and cause in done.stderr
    assert read(sedge, "--isolation", "uncommitted") == []


def test_the_benchmark_commits_what_it_counts(sedge: Sedge) -> None:
    words = ("--topic", "t", "--partitions", 1, "--records", 30, "--transaction-records", 10, "--rounds", 1)
    report = sedge.json("bench", "transactions", *words)
    assert report["records"] == 30 and report["ratio"] > 0
    # Both producers send one more group to warm up.
    assert len(sedge.lines("consume", "t", "--until", 2 * 40 + 4)) == 2 * 40


def test_purge_of_everything_aborts_an_open_transaction(sedge: Sedge, open_transaction: Opener) -> None:
    open_transaction(sedge).send("open")
    sedge.run("produce", "t", stdin=b"behind it\n")
    sedge.run("topic", "purge", "t")
    assert sedge.json("topic", "describe", "t")["partitions"][0]["start"] >= 2
