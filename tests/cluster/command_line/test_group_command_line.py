"""`sedge consume -g` and `sedge group` as users and scripts hold them: what was printed is read, and nothing else."""

import fcntl
import itertools
import json
import os
import signal
import subprocess

import pytest

from harness import Mesh, Sedge, wait_until

PARTITIONS = 4


@pytest.fixture
def sedge(node):
    return Sedge(node)


def publish(sedge, first, last, topic="t"):
    """Records whose values are their numbers, spread over the partitions."""
    sedge.run("produce", topic, "-K", ":", stdin=b"".join(b"%d:%d\n" % (n, n) for n in range(first, last)))


def numbers(first, last):
    return sorted(map(str, range(first, last)))


def member_count(sedge, group="g"):
    found = [each["members"] for each in sedge.json("group", "list")["groups"] if each["group"] == group]
    return found[0] if found else 0


def test_the_topic_of_the_groups_is_not_deleted_by_mistake(sedge):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 3)
    assert len(sedge.lines("consume", "t", "-g", "g", "-e")) == 3
    refused = sedge.run("topic", "delete", "__groups", ok=False)
    assert refused.returncode == 2 and b"--accept-loss" in refused.stderr
    assert sedge.lines("consume", "t", "-g", "g", "-e") == []
    sedge.run("topic", "delete", "__groups", "--accept-loss")
    assert len(sedge.lines("consume", "t", "-g", "g", "-e")) == 3


def test_each_run_goes_on_where_the_last_one_stopped(sedge):
    sedge.run("topic", "create", "t", "-p", PARTITIONS)
    publish(sedge, 0, 100)
    read = sedge.lines("consume", "t", "-g", "g", "-n", 7)
    assert len(read) == 7
    read += sedge.lines("consume", "t", "-g", "g", "-e")
    assert sorted(read) == numbers(0, 100)
    assert sedge.lines("consume", "t", "-g", "g", "-e") == []
    publish(sedge, 100, 110)
    assert sorted(sedge.lines("consume", "t", "-g", "g", "-e")) == numbers(100, 110)
    assert sorted(sedge.lines("consume", "t", "-g", "other", "-e")) == numbers(0, 110)


def test_runs_side_by_side_share_the_records(sedge, tmp_path):
    sedge.run("topic", "create", "t", "-p", PARTITIONS)
    publish(sedge, 0, 50_000)
    outputs = [tmp_path / f"run{i}" for i in range(3)]
    runs = []
    for path in outputs:
        with open(path, "wb") as out:
            runs.append(sedge.spawn("consume", "t", "-g", "g", "-e", stdout=out))
    assert [run.wait() for run in runs] == [0, 0, 0]
    assert sorted(line for path in outputs for line in path.read_text().splitlines()) == numbers(0, 50_000)


def test_a_new_group_may_begin_with_the_last_records_of_a_topic_that_grows(sedge):
    sedge.run("topic", "create", "t", "-p", 2)
    with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as lines:
        producer = sedge.spawn("produce", "t", stdin=lines.stdout, stderr=subprocess.DEVNULL)
        wait_until(lambda: all(each["end"] >= 10 for each in sedge.json("topic", "describe", "t")["partitions"]), "some records in each partition")
        assert len(sedge.lines("consume", "t", "-g", "g", "-o", -10, "-e")) >= 20
        assert producer.poll() is None
        producer.kill()
        producer.wait()
        lines.kill()


def test_the_end_is_reached_when_other_members_have_read_their_share(sedge, tmp_path):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 10)
    with open(tmp_path / "first", "wb") as out:
        first = sedge.spawn("consume", "t", "-g", "g", stdout=out)
    wait_until(lambda: len((tmp_path / "first").read_text().splitlines()) == 10, "the first member reads")
    first.send_signal(signal.SIGSTOP)
    publish(sedge, 10, 20)
    second = sedge.spawn("consume", "t", "-g", "g", "-e", stdout=subprocess.PIPE)
    wait_until(lambda: member_count(sedge) == 2, "the second member joins")
    assert second.poll() is None
    first.send_signal(signal.SIGCONT)
    read = second.communicate()[0].decode().splitlines()
    assert second.returncode == 0
    assert sorted(read + (tmp_path / "first").read_text().splitlines()) == numbers(0, 20)
    first.send_signal(signal.SIGINT)
    assert first.wait() == 0


def test_records_that_were_not_written_come_again(sedge):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 10)
    with open("/dev/full", "wb") as full:
        refused = sedge.spawn("consume", "t", "-g", "g", "-e", stdout=full, stderr=subprocess.PIPE)
        assert b"No space left" in refused.communicate()[1]
    assert refused.returncode == 5
    assert sorted(sedge.lines("consume", "t", "-g", "g", "-e")) == numbers(0, 10)


def test_a_member_leaves_when_nobody_reads_its_output(sedge):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 10)
    run = sedge.spawn("consume", "t", "-g", "g", stdout=subprocess.PIPE)
    assert run.stdout.readline() == b"0\n"
    run.stdout.close()
    assert run.wait() == 0
    assert member_count(sedge) == 0


def read_slowly_while_topic_is_made_anew(sedge, name):
    """Of topic and group. True: the member went on into the new topic. It ends instead if it hears of the deletion before its group tells."""
    filler = "." * 200
    sedge.run("topic", "create", name)
    sedge.run("produce", name, stdin=f"old{filler}\n".encode() * 2_000)
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    run = sedge.spawn("consume", name, "-g", name, stdout=writer)
    os.close(writer)
    with open(reader, "rb", buffering=256) as output:
        assert output.read(3) == b"old"
        sedge.run("topic", "delete", name)
        sedge.run("topic", "create", name)
        sedge.run("produce", name, stdin=f"new{filler}\n".encode() * 2_000)
        went_on = any(line.startswith(b"new") for line in output)
    assert run.wait() == 5 or went_on
    return went_on


def test_nothing_is_committed_of_a_new_topic_before_it_was_printed(sedge):
    names = (f"t{number}" for number in itertools.count())

    def has_held_for_a_member_that_went_on():
        name = next(names)
        went_on = read_slowly_while_topic_is_made_anew(sedge, name)
        assert len(sedge.lines("consume", name, "-g", name, "-e")) > 1_900
        return went_on
    wait_until(has_held_for_a_member_that_went_on, "a member goes on into the new topic")


def test_a_member_that_was_stopped_prints_nothing_that_others_have_read(sedge, tmp_path):
    sedge.run("topic", "create", "t")
    outputs = [tmp_path / f"run{i}" for i in range(2)]

    def read(path):
        with open(path, "wb") as out:
            return sedge.spawn("consume", "t", "-g", "g", "-o", "beginning", stdout=out)

    runs = [read(outputs[0])]
    wait_until(lambda: member_count(sedge) == 1, "the first reads")
    publish(sedge, 0, 1)
    wait_until(outputs[0].read_text, "its first record")
    runs[0].send_signal(signal.SIGSTOP)
    publish(sedge, 1, 10)
    runs.append(read(outputs[1]))
    wait_until(lambda: "9" in outputs[1].read_text().splitlines(), "the second takes over when the session has ended")
    runs[0].send_signal(signal.SIGCONT)
    wait_until(lambda: member_count(sedge) == 2, "the first joins anew")
    assert outputs[0].read_text().splitlines() == ["0"]
    for run in runs:
        run.send_signal(signal.SIGINT)
        run.wait()


def test_a_signal_before_the_end_is_not_success(sedge):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 10)
    run = sedge.spawn("consume", "t", "-g", "g", "-n", 11, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert run.stdout.readline() == b"0\n"
    run.send_signal(signal.SIGINT)
    assert b"before the end" in run.communicate()[1]
    assert run.returncode == 5
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["9"]  # the signal might have killed the reader too


def test_waiting_for_a_mesh_that_is_gone_has_an_end(node, sedge):
    sedge.run("topic", "create", "t")
    publish(sedge, 0, 10)
    sedge.run("consume", "t", "-g", "first", "-e")  # has the groups' topic made, which takes several syncs
    sedge.timeout = "1s"
    runs = [sedge.spawn("consume", "t", "-n", 11, *group, stdout=subprocess.PIPE, stderr=subprocess.PIPE) for group in ((), ("-g", "g"))]
    for run in runs:
        assert run.stdout.readline() == b"0\n"
    node.kill()
    for run in runs:
        assert b"sedge: consume t: " in run.communicate()[1]
    assert [run.returncode for run in runs] == [3, 3]


def test_members_of_a_topic_that_is_deleted_end(sedge):
    sedge.run("topic", "create", "t")
    runs = [sedge.spawn("consume", "t", "-g", "g", stderr=subprocess.PIPE) for _ in range(2)]
    wait_until(lambda: member_count(sedge) == 2, "both join")
    sedge.run("topic", "delete", "t")
    for run in runs:  # one of them has no partition
        assert b"unknown_topic" in run.communicate()[1]
        assert run.returncode != 0


def test_wrong_words_are_refused(sedge):
    sedge.run("topic", "create", "t", "-p", 2)
    publish(sedge, 0, 10)
    for words, code, says in ((("consume", "t", "-g", ""), 2, b"name of a group"), (("consume", "t", "-g", "g", "-p", 0), 2, b"exclude each other"),
                              (("consume", "t", "-g", "g", "-e", "-o", 1000), 1, b"there is no 1000"),
                              (("consume", "nowhere", "-g", "g"), 1, b"topic create"), (("group", "describe", "nobody"), 1, b"group list"),
                              (("group", "seek", "g", "--topic", "t", "--to", 1000), 1, b"there is no 1000"),
                              (("group", "seek", "g", "--topic", "t", "--to", "nowhere"), 2, b"starting point"),
                              (("group", "seek", "g", "--topic", "t", "--to", "end", "-p", 2), 1, b"no partition 2")):
        done = sedge.run(*words, ok=False)
        assert done.returncode == code and says in done.stderr, (words, done.stderr)
    assert sedge.json("group", "list")["groups"] == []


def test_seek(sedge):
    sedge.run("topic", "create", "t", "-p", 2)
    for partition in range(2):
        sedge.run("produce", "t", "-p", partition, stdin=b"a\nb\nc\n")
    made = sedge.run("group", "seek", "g", "--topic", "t", "--to", -1)
    assert b"no group g before" in made.stderr
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["c", "c"]
    again = sedge.run("--json", "group", "seek", "g", "--topic", "t", "-p", 1, "--to", 1)
    assert again.stderr == b""
    assert json.loads(again.stdout) == {"group": "g", "partitions": [{"topic": "t", "partition": 1, "committed": 1}]}
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["b", "c"]


def test_describe_shows_idle_members_and_partitions_without_a_leader(new_node):
    mesh = Mesh(new_node, 3).start()
    sedge = Sedge(*mesh.nodes)
    mesh.create_topic("t", partitions=3, replicas=1)
    publish(sedge, 0, 30)
    readers = [sedge.spawn("consume", "t", "-g", "g", stdout=subprocess.DEVNULL) for _ in range(4)]

    def describe():
        done = sedge.run("--json", "group", "describe", "g", ok=False)
        return json.loads(done.stdout) if done.returncode == 0 else {"members": [], "partitions": []}

    def shared_and_read():
        group = describe()
        shares = sorted(len(each["partitions"]) for each in group["members"])
        return shares == [0, 1, 1, 1] and [each["lag"] for each in group["partitions"]] == [0, 0, 0] and group

    group = wait_until(shared_and_read, "four members read three partitions")
    text = sedge.run("group", "describe", "g").stdout.decode()
    assert all(each["member"] in text for each in group["members"])

    lost = mesh.partition("t", 2)["leader"]
    mesh.named(lost).kill()
    wait_until(lambda: mesh.partition("t", 2)["leader"] is None, "the loss is noticed")
    group = wait_until(lambda: describe()["partitions"] and describe(), "the group is known")
    ends = {each["partition"]: each["end"] for each in group["partitions"]}
    assert ends[2] is None and len(ends) == 3
    assert "?" in sedge.run("group", "describe", "g").stdout.decode()
    for reader in readers:
        reader.kill()
        reader.wait()
