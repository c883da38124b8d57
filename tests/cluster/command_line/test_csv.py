"""`sedge produce --input csv` and `sedge consume --output csv`."""

import csv
import io
import json
import subprocess

import msgpack
import pytest

from harness import Sedge
from harness.users import add_user

NOON_MS = 1_740_830_400_000  # 2025-03-01T12:00:00Z


@pytest.fixture
def sedge(node, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    return sedge


def send(sedge, *words, stdin=b"", ok=True):
    return sedge.run("produce", "t", "--input", "csv", *words, stdin=stdin, ok=ok)


def stored(sedge):
    records = map(json.loads, sedge.lines("--json", "consume", "t", "-e"))
    return [(each["timestamp_ms"], each["key"], json.loads(each["value"])) for each in records]


def table(sedge, *words):
    output = sedge.run("consume", "t", "-e", "--output", "csv", *words).stdout.decode()
    return list(csv.reader(io.StringIO(output, newline=""), strict=True))


def store(sedge, *values):
    for value in values:
        sedge.run("produce", "t", "--input", "raw", stdin=value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_spreadsheet_of_another_country(sedge, encoding):
    text = "Målinger;;\r\n\r\nTid;Måler;Grader\r\n01.03.2025 13:00;kjele €;71,5\r\n01.07.2025 14:00;007;\r\n"
    columns = ("--key-column", "Måler", "--time-column", "tid", "--time-zone", "Europe/Oslo")
    assert b"the header is line 3" in send(sedge, *columns, stdin=text.encode(encoding)).stderr
    assert stored(sedge) == [
        (NOON_MS, "kjele €", {"Tid": "2025-03-01T13:00:00+01:00", "Måler": "kjele €", "Grader": 71.5}),
        (NOON_MS + 122 * 86_400_000, "007", {"Tid": "2025-07-01T14:00:00+02:00", "Måler": "007", "Grader": None}),
    ]


def test_one_bad_row_sends_nothing(sedge, tmp_path):
    (tmp_path / "good.csv").write_text("a,b\n1,2\n")
    (tmp_path / "bad.csv").write_text("a,b\n" + "1,2\n" * 50_000 + "3\n")
    done = send(sedge, "good.csv", "bad.csv", ok=False)
    assert done.returncode == 2 and b"bad.csv: line 50002: the row has 1 cell" in done.stderr
    assert stored(sedge) == []


def test_a_row_that_the_topic_rejects_is_named_by_its_line(sedge, tmp_path):
    sedge.run("topic", "alter", "t", "cleanup=compact")
    (tmp_path / "one.csv").write_text('k,v\na,"two\nlines"\n')
    (tmp_path / "two.csv").write_text("v,k\n\nx,\ny,b\n")
    done = send(sedge, "one.csv", "two.csv", "--key-column", "k", ok=False)
    assert done.returncode == 2 and b"two.csv: line 3: topic t is compacted" in done.stderr
    assert b"give --key-column" in send(sedge, "one.csv", ok=False).stderr
    assert stored(sedge) == []


@pytest.mark.parametrize(("limit", "most"), [("1KB", 1 << 10), ("4MB", 4 << 20)])
def test_rows_near_the_size_limit_are_all_stored_or_none(sedge, limit, most):
    sedge.run("topic", "alter", "t", f"max_batch_bytes={limit}", "stamp_writer=true", "timestamps=append")
    tables = (b"a,b\nx,1\n" + b"x" * size + b",2\n" for size in range(most - 300, most, 20))
    codes = [send(sedge, "-H", "site=oslo", stdin=each, ok=False).returncode for each in tables]
    assert set(codes) == {0, 2} and len(stored(sedge)) == 2 * codes.count(0)


def test_a_key_of_another_partition_sends_nothing(sedge):
    sedge.run("topic", "delete", "t")
    sedge.run("topic", "create", "t", "-p", 2, "-c", "cleanup=compact", "-c", "partitions_fixed=true")
    rows = b"k,v\n" + b"".join(b"key%d,1\n" % n for n in range(20))
    done = send(sedge, "--key-column", "k", "-p", 0, stdin=rows, ok=False)
    assert done.returncode == 2 and b"leave out -p" in done.stderr and stored(sedge) == []
    send(sedge, "--key-column", "k", stdin=rows)


def test_a_key_that_the_user_may_not_write_sends_nothing(new_node, keys):
    node = new_node(keys=keys).start()
    admin, ann = Sedge(node), Sedge(node, keys=add_user([node], "ann", ()))
    admin.run("topic", "create", "t", "-p", 4)
    admin.run("acl", "allow", "*", "write", "--topic", "t", "--key", "{user}/#")
    own, mixed = b"k,v\nann/a,1\n", b"k,v\nann/a,1\nbob/a,2\nann/b,3\n"
    done = send(ann, "--key-column", "k", stdin=mixed, ok=False)
    assert done.returncode == 2 and b"line 3: this user may not write the key 'bob/a'" in done.stderr
    assert stored(admin) == []
    send(ann, "--key-column", "k", stdin=own)
    send(admin, "--key-column", "k", stdin=mixed)
    admin.run("acl", "allow", "ann", "write", "--topic", "t")
    send(ann, "--key-column", "k", stdin=mixed)


@pytest.mark.parametrize(("zone", "remedy"), [("CEST", b"a region and a city"), ("Europe/Oslo", b"--time-zone +01:00")])
def test_a_zone_that_does_not_fit_has_a_remedy(sedge, zone, remedy):
    refused = send(sedge, "--time-column", "t", "--time-zone", zone, stdin=b"t,v\n2025-03-30 02:30,1\n", ok=False)
    assert remedy in refused.stderr


def test_a_time_without_a_zone_is_refused(sedge):
    export = b"t,v\n2025-03-01T11:00Z,1\n2025-03-01 12:00,2\n"
    refused = send(sedge, "--time-column", "t", stdin=export, ok=False)
    assert refused.returncode == 2 and b"has no zone; give --time-zone" in refused.stderr
    assert stored(sedge) == []
    send(sedge, "--time-column", "t", "--time-zone", "UTC", stdin=export)
    assert stored(sedge)[1][0] == NOON_MS


def test_a_loggers_export(sedge):
    export = b"Probe;Day;At\r\n3E12;01.03.2025;1300\r\nEND;1\r\n"
    columns = ("--key-column", "probe", "--time-column", "day", "--clock-column", "at", "--time-zone", "Europe/Oslo")
    assert b"--footer-lines 1" in send(sedge, *columns, stdin=export, ok=False).stderr
    send(sedge, *columns, "--footer-lines", 1, stdin=export)
    assert stored(sedge) == [(NOON_MS, "3E12", {"Probe": "3E12", "Day": "2025-03-01", "At": "1300"})]
    sedge.run("topic", "alter", "t", "timestamps=append")
    assert b"timestamps=append" in send(sedge, *columns, "--footer-lines", 1, stdin=export).stderr


@pytest.mark.parametrize(
    ("memory_mb", "script", "code", "said"),
    [
        (200, '"$@" large large', 2, b"at most 256 MB"),
        (200, 'truncate -s 5G large; "$@" <large', 2, b"at most 256 MB"),
        (200, '"$@" large', 2, b"memory"),
        (200, 'cat large | "$@"', 2, b"memory"),
        (600, 'cat large large | "$@"', 2, b"at most 256 MB"),
        (600, 'cat large | "$@"', 0, b"1 record "),
    ],
)
def test_large_input_on_a_small_machine(sedge, memory_mb, script, code, said):
    setup = f"printf 'a,b\\n1,2\\n' >large; truncate -s 250M large; ulimit -v {memory_mb << 10}; "
    command = ["sh", "-c", setup + script, "sh", *sedge.command("produce", "t", "--input", "csv")]
    done = subprocess.run(command, capture_output=True, timeout=120, check=False)
    assert done.returncode == code and said in done.stderr


def test_mistakes_are_named(sedge):
    for words, cause in (
        (("produce", "t", "--key-column", "a"), b"need --input csv"),
        (("produce", "t", "--input", "csv", "--key-column", "c"), b"no column 'c', but 'a', 'b'"),
        (("produce", "t", "--input", "csv", "--time-column", "a", "--time-zone", "Oslo"), b"knows no zone 'Oslo'"),
        (("produce", "t", "--input", "csv", "-D", ";"), b"--separator"),
        (("produce", "t", "--input", "csv", "--separator", r"\xc3"), b"one ASCII character"),
        (("consume", "t", "-e", "--fields", "a"), b"needs --output csv"),
        (("consume", "t", "-e", "--output", "csv", "-f", "%k"), b"--fields chooses"),
        (("--json", "consume", "t", "-e", "--output", "csv"), b"exclude each other"),
    ):
        done = sedge.run(*words, stdin=b"a,b\n1,2\n", ok=False)
        assert done.returncode == 2 and cause in done.stderr and done.stdout == b""
    assert stored(sedge) == []


def test_no_text_becomes_a_formula(sedge):
    texts = ["=1+1", "+cmd|' /C calc'!A0", "-2+3", "@SUM(A1)", " =1", "\t=1"]
    harmless = ["-3.5", 'a,"b"\r\nc', "å"]
    records = [{"key": text, "value": text, "timestamp_ms": NOON_MS + 5} for text in texts + harmless]
    sedge.run("produce", "t", "--input", "json", stdin=json.dumps(records).encode())
    header, *rows = table(sedge)
    assert header == ["time", "topic", "partition", "offset", "key", "value"]
    cells = ["'" + text for text in texts] + harmless
    assert rows == [["2025-03-01T12:00:00.005Z", "t", "0", str(i), cell, cell] for i, cell in enumerate(cells)]


def test_fields_of_json_and_msgpack(sedge):
    value = {"a": 71.3, "b": {"c": "=x", "d": [1, -2]}, "e.f": True}
    store(sedge, json.dumps(value).encode(), msgpack.packb(value, use_single_float=True), b"text", b"\xff\x00")
    header, *rows = table(sedge, "--fields", "a,b.c,b.d,b.d.1,e.f,=g")
    assert header[4:] == ["key", "a", "b.c", "b.d", "b.d.1", "e.f", "'=g"]
    assert [row[5:] for row in rows] == [["71.3", "'=x", "[1,-2]", "-2", "true", ""]] * 2 + [[""] * 6] * 2
    assert b"offset 2" in sedge.run("consume", "t", "-e", "--output", "csv", "--fields", "a").stderr
    _, packed, _, binary = [row[5] for row in table(sedge)[1:]]
    assert json.loads(packed) == value and binary == "base64:/wA="


def test_a_group_gets_a_header_in_every_run_and_each_record_once(sedge):
    assert len(table(sedge, "-g", "g")) == 1
    store(sedge, b"a", b"b")
    assert [row[5] for row in table(sedge, "-g", "g")] == ["value", "a", "b"]
    assert len(table(sedge, "-g", "g")) == 1


def test_a_record_above_the_data_line_is_named(node):
    Sedge(node).run("topic", "create", "skipped")
    done = Sedge(node).run("produce", "skipped", "--input", "csv", "--data-line", 3, stdin=b"a,b\n1,2\n3,4\n")
    assert b"skips line 2" in done.stderr
