"""`sedge produce` with input as people give it: files from Windows, JSON, binary files, tombstones."""

import base64
import json

import pytest

from harness import Sedge

KEYED = "boiler:1\nküche:2\nboiler:3\n"
KEYED_RECORDS = [("boiler", "1"), ("küche", "2"), ("boiler", "3")]
JSON_LINES = "".join(
    json.dumps({"key": key, "value": value}, ensure_ascii=False) + "\n" for key, value in KEYED_RECORDS
)


@pytest.fixture
def sedge(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    return sedge


def records(sedge, topic="t"):
    return [json.loads(line) for line in sedge.run("--json", "consume", topic, "-e").stdout.splitlines()]


def pairs(sedge):
    return [(record["key"], record["value"]) for record in records(sedge)]


def saved_forms(text):
    yield text.encode("utf-8-sig")
    yield text.rstrip("\n").encode()
    yield ("\n" + text.replace("\n", "\n \n") + "\x1a").encode()
    yield b"".join(line.encode("utf-8-sig") for line in text.splitlines(keepends=True))


@pytest.mark.parametrize("text, options", [(KEYED, ("-K", ":")), (JSON_LINES, ("--input", "json"))])
def test_a_file_gives_the_same_records_however_it_was_saved(sedge, text, options):
    forms = list(saved_forms(text))
    for form in forms:
        sedge.run("produce", "t", *options, stdin=form)
    assert pairs(sedge) == KEYED_RECORDS * len(forms)


def test_json_may_be_one_document(sedge):
    array = [{"key": key, "value": value} for key, value in KEYED_RECORDS]
    texts = [json.dumps(whole, indent=indent) for whole in (array, {"records": array}) for indent in (None, 2)]
    texts.append(json.dumps(array).replace("},", "},\r\n"))
    for text in (*texts, "[]"):
        for encoding in ("utf-8-sig", "utf-8"):
            sedge.run("produce", "t", "--input", "json", stdin=text.encode(encoding))
    assert pairs(sedge) == KEYED_RECORDS * 2 * len(texts)


def test_an_array_that_is_not_json_is_refused_whole_with_the_place(sedge):
    text = json.dumps([{"value": 1}, {"value": float("nan")}, {"value": 3}]).replace("[", "[\n")
    text = text.replace("}, ", "},\n").replace("]", "\n]")
    refused = sedge.run("produce", "t", "--input", "json", stdin=text.encode(), ok=False)
    assert b"at byte %d" % (text.index("NaN") + 1) in refused.stderr
    assert pairs(sedge) == []


def test_a_bad_record_in_json_holds_no_other_up(sedge):
    for data, line in ((b'[{"value": "a"}, 7, {"value": "b"}]', b"line 2"), (b'[INFO] x\n{"value": "c"}', b"line 1")):
        assert line in sedge.run("produce", "t", "--input", "json", stdin=data, ok=False).stderr
    assert [value for _, value in pairs(sedge)] == ["a", "b", "c"]


def test_round_robin_spreads_records_without_keys(sedge):
    sedge.run("topic", "create", "jobs", "-p", 4)
    sedge.run("produce", "jobs", "--partitioner", "round-robin", stdin=b"job\n" * 8)
    assert sorted(record["partition"] for record in records(sedge, "jobs")) == [0, 0, 1, 1, 2, 2, 3, 3]


def test_a_carriage_return_stays_in_the_value_unless_it_is_the_delimiter(sedge):
    windows = b"\xef\xbb\xbfa:1\r\nb:2\r\n\r\n"
    assert sedge.run("produce", "t", "-K", ":", stdin=windows).stderr.count(b"-D '\\r\\n'") == 1
    assert b"note" not in sedge.run("produce", "t", "-K", ":", "-D", r"\r\n", stdin=windows).stderr
    sedge.run("produce", "t", "--input", "json", stdin=b'{"value": "3"}\r\n')
    assert pairs(sedge) == [("a", "1\r"), ("b", "2\r"), ("a", "1"), ("b", "2"), (None, "3")]


def test_lines_without_keys_stay_byte_for_byte(sedge):
    assert b"byte order mark" in sedge.run("produce", "t", stdin=b"\xef\xbb\xbfa\n\n \n").stderr
    sedge.run("produce", "t", "-D", r"\x00", stdin=b"two\nlines\0last")
    assert [value for _, value in pairs(sedge)] == ["\ufeffa", "", " ", "two\nlines", "last"]


def test_unreadable_input_is_named_and_not_stored(sedge):
    for options, data, cause in (
        (("-K", ":"), b"a:1\rb:2\r", b"-D '\\r'"),
        (("-K", ":"), "a:1".encode("utf-16"), b"line 1 is not UTF-8"),
        ((), "a\n".encode("utf-16"), b"iconv -f UTF-16"),
        (("--input", "json"), b'{"temperature": 21}\n', b'"temperature" is not a field'),
        (("--input", "json"), b'{\n  "value": "x"\n}\n' * 2, b"jq -c"),
        (("--input", "json"), b'{"value": "k\xfcche"}\n', b"iconv"),
    ):
        done = sedge.run("produce", "t", *options, stdin=data, ok=False)
        assert done.returncode == 5 and cause in done.stderr, done.stderr
    assert records(sedge) == []


def test_json_goes_in_as_it_came_out(sedge):
    binary = base64.b64encode(bytes(range(256))).decode()
    headers = [
        {"name": "a", "value": "1"},
        {"name": "b", "value_base64": "/w=="},
        {"name": "a", "value": "2"},
        {"name": "signature_base64", "value": "/w=="},
    ]
    lines = [
        {"key_base64": binary, "value_base64": binary, "headers": {"raw_base64": binary}, "timestamp_ms": 2**41},
        {"key": "", "value": None, "header_list": headers, "timestamp_ms": 0},
        {"key": None, "value": "line\nend\r\x00\u2028", "headers": {"unit": "°C"}, "timestamp_ms": 1000},
    ]
    sedge.run("produce", "t", "--input", "json", stdin="".join(json.dumps(line) + "\n" for line in lines).encode())
    first = records(sedge)
    assert [{name: record[name] for name in line} for record, line in zip(first, lines, strict=True)] == lines
    sedge.run("topic", "create", "copy")
    sedge.run("produce", "copy", "--input", "json", stdin=sedge.run("--json", "consume", "t", "-e").stdout)
    assert [record | {"topic": "t"} for record in records(sedge, "copy")] == first


def test_a_csv_file_in_another_encoding_is_never_misread(sedge):
    for encoding, cause in (("cp1250", b"line 3 is not UTF-8"), ("utf-16", b"iconv -f UTF-16")):
        done = sedge.run("produce", "t", "--input", "csv", stdin="town\nOslo\nŁódź\n".encode(encoding), ok=False)
        assert done.returncode == 2 and cause in done.stderr, done.stderr
    assert records(sedge) == []


def test_input_that_may_be_misunderstood_gets_a_note(sedge):
    for options, data, note in (
        (("--input", "json"), b'{"value": "", "timestamp_ms": 1740830400}', b"another unit"),
        (("-D", r"\r\n"), b"a\nb\r\n", b"without \\r"),
        (("-K", ":"), "küche:1\n".encode("cp1252"), b"not UTF-8"),
        ((), b"a\rb\r", b"-D '\\r'"),
    ):
        assert note in sedge.run("produce", "t", *options, stdin=data).stderr, options


def test_each_raw_file_is_one_record(sedge, tmp_path):
    contents = [b"\xff\xfea\x00\n\x00", b"", b"two\nlines\n"]
    paths = [tmp_path / f"{number}.bin" for number in range(3)]
    for path, content in zip(paths, contents, strict=True):
        path.write_bytes(content)
    sedge.run("produce", "t", "--input", "raw", *paths)
    sedge.run("produce", "t", "--input", "raw", stdin=contents[0])
    assert sedge.run("consume", "t", "-e", "-f", "%v|").stdout == b"|".join([*contents, contents[0], b""])


def test_failed_lines_of_one_file_name_it_once(sedge, tmp_path):
    path = tmp_path / "no-keys"
    path.write_bytes(b"no key\n" * 20)
    assert f"lines 1 to 20 of {path}\n".encode() in sedge.run("produce", "t", "-K", ":", path, ok=False).stderr


def test_lines_that_end_in_cr_get_only_the_right_advice(sedge):
    notes = sedge.run("produce", "t", stdin=b"a\rb\r").stderr
    assert rb"-D '\r'" in notes and rb"-D '\r\n'" not in notes


def test_option_values_as_other_tools_spell_them(sedge):
    sedge.run("produce", "t", "-z", "none", "--acks", "-1", "--input", "JSON", stdin=b'{"value": "a"}\n')
    sedge.run("produce", "t", "-z", "ZSTD", "--acks", "ALL", stdin=b"b\n")
    assert pairs(sedge) == [(None, "a"), (None, "b")]
    assert b"retention=2d" in sedge.run("topic", "alter", "t", "retention = 2 days\r").stdout


def test_a_failure_names_its_file(sedge, tmp_path):
    good, bad, large = tmp_path / "good", tmp_path / "bad", tmp_path / "large"
    good.write_bytes(b"a:1")
    bad.write_bytes(b"b:2\nno key\n")
    large.write_bytes(bytes(33 << 20))
    missing = sedge.run("produce", "t", good, tmp_path / "missing", ok=False)
    assert missing.returncode == 2 and b"missing" in missing.stderr
    assert f"line 2 of {bad}".encode() in sedge.run("produce", "t", "-K", ":", good, bad, ok=False).stderr
    refused = sedge.run("produce", "t", "--input", "raw", large, good, ok=False)
    assert refused.returncode == 5 and f"not acknowledged: {large}\n".encode() in refused.stderr
    assert pairs(sedge) == [("a", "1"), ("b", "2"), (None, "a:1")]


def test_tombstones(sedge):
    sedge.run("produce", "t", "-K", ":", "-Z", stdin=b"a:\nb:\r\nc:1\n")
    sedge.run("produce", "t", "-k", "d", "-Z", "--input", "raw")
    sedge.run("produce", "t", "-K", ":", stdin=b"e:\n")
    assert pairs(sedge) == [("a", None), ("b", None), ("c", "1"), ("d", None), ("e", "")]


def test_options_that_contradict_each_other_are_refused(sedge):
    for options in (("-D", ""), ("--input", "raw", "-D", ";"), ("--input", "json", "-K", ":"), ("-K", ";", "-D", ";")):
        assert sedge.run("produce", "t", *options, ok=False).returncode == 2, options


def test_valid_json_lines_after_a_broken_first_one_are_sent(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "broken")
    done = sedge.run("produce", "broken", "--input", "json", stdin=b'{\n{"value":"b"}\n{"value":"c"}\n', ok=False)
    assert done.returncode != 0 and b"line 1" in done.stderr
    assert sedge.lines("consume", "broken", "-e") == ["b", "c"]
