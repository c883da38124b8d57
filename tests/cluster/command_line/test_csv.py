"""`sedge produce --input csv` and `sedge consume --output csv`."""

import csv
import io
import json

import msgpack
import pytest

from harness import Sedge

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


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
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
    assert done.returncode == 5 and b"line 3 of two.csv" in done.stderr
    assert [key for _, key, _ in stored(sedge)] == ["a", "b"]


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
