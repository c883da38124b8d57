"""What an operator reads: help, suggestions, totals and hints."""

import re
import subprocess

import pytest

from harness import Mesh, Sedge, wait_until


@pytest.fixture
def sedge(node):
    return Sedge(node)


@pytest.fixture
def offline(new_node):
    """For commands that never connect: its node is not started."""
    return Sedge(new_node())


def help_pages(sedge, *path):
    text = sedge.run(*path, "--help").stdout.decode()
    yield path, text
    listed = re.search(r"^Commands:\n((?:  .*\n)+)", text, re.MULTILINE)
    for name in re.findall(r"^  (\S+)", listed[1], re.MULTILINE) if listed else []:
        yield from help_pages(sedge, *path, name)


def test_every_help_page_is_readable(offline):
    pages = dict(help_pages(offline))
    assert {("topic", "create"), ("group", "seek"), ("bench", "restart")} <= pages.keys()
    for path, text in pages.items():
        assert max(map(len, text.splitlines())) <= 100, path
        assert not re.search(r"UINT|INT in|:\{(?!user\})|:POSITIVE|[A-Z]:[A-Z]+ in ", text), path
        assert re.search(rf"^Example: .*{' '.join(['sedge', *path])}", text, re.MULTILINE), path
        assert "--json" in text and "(default: 10s)" in " ".join(text.split()), path
    assert "(default: beginning)" in pages[("consume",)] and "come back for more" in pages[("consume",)]


def test_misspelt_commands_and_options_get_a_suggestion(offline):
    for words, meant in (
        (("topik", "list"), "topic"),
        (("group", "sek", "g"), "seek"),
        (("health",), "cluster health"),
        (("consume", "t", "--untill=3"), "--until"),
        (("group", "seek", "g", "--topik", "t", "--to", "end"), "--topic"),
        (("consume", "t", "-o", "erliest"), "earliest"),
    ):
        done = offline.run(*words, ok=False)
        assert done.returncode == 2 and f"did you mean '{meant}'?" in done.stderr.decode(), done.stderr


def test_help_is_also_a_command(offline):
    for path in ((), ("produce",), ("topic", "create")):
        program = offline.command()[0]
        shown = subprocess.run([program, "help", *path], capture_output=True, check=True).stdout
        assert shown == offline.run(*path, "--help").stdout


def test_an_address_given_as_the_count_points_to_nodes(offline):
    done = offline.run("consume", "t", "-n", "127.0.0.1:1", ok=False)
    assert done.returncode == 2 and b"name nodes with --nodes" in done.stderr


def test_misspelt_topics_and_groups_get_a_suggestion(sedge):
    sedge.run("topic", "create", "readings")
    sedge.run("group", "seek", "alarms", "--topic", "readings", "--to", "end")
    for words in (("produce",), ("consume",), ("topic", "describe"), ("topic", "delete")):
        assert b"did you mean 'readings'?" in sedge.run(*words, "raedings", ok=False).stderr, words
    assert b"did you mean 'alarms'?" in sedge.run("group", "describe", "alarm", ok=False).stderr


def test_a_misspelt_variable_is_only_a_warning(sedge):
    variables = {"SEDGE_NODE": "x", "SEDGE_DATA": "/data", "SEDGE_JOIN": "x"}
    done = subprocess.run(sedge.command("topic", "list"), env=variables, capture_output=True, check=True)
    (warning,) = done.stderr.splitlines()
    assert b"SEDGE_NODE " in warning and b"did you mean 'SEDGE_NODES'?" in warning


def test_control_characters_are_shown_escaped(new_node):
    text = "x\nFORGED\x1b[31m"
    sedge = Sedge(new_node(options=["--label", f"site={text}"]).start())
    assert sedge.json("cluster", "info")["nodes"][0]["labels"] == {"site": text}
    for words in (
        ("cluster", "info"),
        (text,),
        ("topic", "describe", text),
        ("topic", "create", "t", "-c", text),
        ("topic", "create", "t", "-p", text),
        ("produce", "t", "-H", text),
        ("produce", "t", text),
        ("consume", "t", "-o", text),
        ("group", "describe", text),
        ("consume", "t", "--wait", text),
    ):
        done = sedge.run(*words, ok=False)
        shown = done.stdout + done.stderr
        assert rb"x\nFORGED\x1b[31m" in shown and b"\x1b" not in shown and b"\nFORGED" not in shown, words


def test_lists_show_totals(sedge):
    for topic in ("a", "b"):
        sedge.run("topic", "create", topic, "-p", 2)
        sedge.run("produce", topic, "-K", ":", stdin=b"".join(b"%d:x\n" % n for n in range(10)))
        sedge.run("group", "seek", "g", "--topic", topic, "--to", "beginning")
    sedge.run("consume", "a", "-g", "g", "-n", 3)
    assert sedge.lines("group", "list") == ["GROUP\tMEMBERS\tLAG", "g\t0\t17"]
    assert sedge.json("group", "list")["groups"] == [{"group": "g", "members": 0, "lag": 17}]
    size = sum(each["bytes"] for each in sedge.json("topic", "describe", "a")["partitions"])
    assert size > 0 and f"a\t2\t1\t{size}" in sedge.lines("topic", "list")
    assert {each["topic"]: each["bytes"] for each in sedge.json("topic", "list")["topics"]}["a"] == size


def test_create_if_not_exists(sedge):
    made = sedge.json("topic", "create", "t", "-p", 2, "--if-not-exists")
    assert made["created"] is True
    assert sedge.json("topic", "create", "t", "-p", 2, "--if-not-exists") == made | {"created": False}
    other = sedge.run("topic", "create", "t", "-p", 5, "--if-not-exists")
    assert b"exists already: 2 partitions, 1 replica," in other.stdout and b"5 partitions" in other.stderr
    assert sedge.run("topic", "create", "u", "-r", 3, "--if-not-exists", ok=False).returncode == 1


def test_a_dry_run_changes_nothing(sedge):
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"a\nb\n")
    seek = ("group", "seek", "g", "--topic", "t", "--to", "latest", "--dry-run")
    planned = [{"topic": "t", "partition": 0, "committed": 2}]
    assert sedge.json(*seek) == {"group": "g", "dry_run": True, "partitions": planned}
    assert sedge.json("group", "list")["groups"] == []
    sedge.run("consume", "t", "-g", "g", "-n", 1)
    assert sedge.lines(*seek) == ["group g would go on at offset 2 of t partition 0 (now: 1)"]
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["b"]


def test_a_mesh_of_three_with_one_copy(new_node):
    mesh = Mesh(new_node, 3).start()
    sedge = Sedge(mesh.nodes[0])
    replicated = sedge.run("topic", "create", "safe", "-r", 3)
    assert b"1 partition, 3 replicas," in replicated.stdout and replicated.stderr == b""
    sedge.run("topic", "create", "single", "-p", 60, "-r", 1)

    mesh.nodes[2].kill()
    wait_until(lambda: len(sedge.health()["problems"]) > 10, "the partitions without a leader are reported")
    text = sedge.run("cluster", "health", ok=False).stdout.decode()
    assert len(text.splitlines()) < 20 and " in all)" in text, text
    assert "single\t60\t1\t?" in sedge.lines("topic", "list")


def test_topic_list_with_more_metadata_than_fits_a_frame(new_node):
    sedge = Sedge(new_node(options=["--name", "n" * 64, "--segment-bytes", "128MB"]).start())
    names = [f"t{number}" for number in range(4)]
    for name in names:
        sedge.run("topic", "create", name, "-p", 10_000)
    assert sedge.lines("topic", "list")[1:] == [f"{name}\t10000\t1\t0" for name in names]
