"""`sedge consume | script`: a group commits what the script has finished, and a signal ends a blocked consumer."""

import fcntl
import os
import signal
import socket
import struct
import subprocess
import sys
import termios

import pytest

from harness import Sedge, wait_until
from harness.node import PATIENCE_S

COUNT = 2000


@pytest.fixture
def sedge(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"".join(b"%d\n" % n for n in range(COUNT)))
    return sedge


def start_member(sedge, *options, topic="t"):
    """Its output is unbuffered, so readline() takes one byte at a time, as the shell's `read` does."""
    return sedge.spawn("consume", topic, "-g", "g", *options, stdout=subprocess.PIPE, bufsize=0)


def bytes_in(pipe):
    return struct.unpack("i", fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)))[0]


def committed(sedge):
    return [each["committed"] for each in sedge.json("group", "describe", "g")["partitions"]]


def rest(sedge):
    return [int(line) for line in sedge.lines("consume", "t", "-g", "g", "-e")]


@pytest.mark.parametrize("options", [(), ("-e",), ("-n", 10)])
def test_the_group_resumes_no_later_than_the_line_that_was_being_read(sedge, options):
    run = start_member(sedge, *options)
    assert [int(run.stdout.readline()) for _ in range(5)] == list(range(5))
    assert run.stdout.read(1) == b"5"
    run.stdout.close()
    assert run.wait(PATIENCE_S) == 0
    again = rest(sedge)
    assert 3 <= again[0] <= 5 and again == list(range(again[0], COUNT))


@pytest.mark.parametrize(
    ("options", "fatal"), [((), 0), ((), 700), ((), COUNT - 1), (("-e",), 700), (("-e",), COUNT - 2)]
)
def test_a_script_that_buffers_and_crashes_loses_no_record(sedge, options, fatal):
    script = f"import sys\nfor line in sys.stdin:\n    assert int(line) != {fatal}"
    run = start_member(sedge, *options)
    with run.stdout:
        crashing = subprocess.Popen([sys.executable, "-c", script], stdin=run.stdout, stderr=subprocess.DEVNULL)
    assert (crashing.wait(PATIENCE_S), run.wait(PATIENCE_S)) == (1, 0)
    again = rest(sedge)
    assert fatal // 4 <= again[0] <= fatal and again == list(range(again[0], COUNT))


def test_only_the_last_record_is_in_doubt_at_a_signal(sedge):
    run = sedge.spawn("consume", "t", "-g", "g", stdout=subprocess.PIPE)
    assert [int(run.stdout.readline()) for _ in range(COUNT)] == list(range(COUNT))
    run.terminate()
    assert run.wait(PATIENCE_S) == 0
    assert rest(sedge) == [COUNT - 1]
    assert rest(sedge) == []


def test_an_export_outlasts_a_power_cut_after_its_commit(sedge, powerfs):
    with open(powerfs.mountpoint / "export", "wb") as out:
        run = sedge.spawn("consume", "t", "-g", "g", "-n", 500, stdout=out)
    assert run.wait(PATIENCE_S) == 0
    powerfs.cut("drop", seed=1)
    with open(powerfs.mountpoint / "export", "ab") as out:
        run = sedge.spawn("consume", "t", "-g", "g", stdout=out)
    wait_until(lambda: committed(sedge) == [COUNT], "all records are committed")
    run.kill()
    run.wait()
    powerfs.cut("drop", seed=2)
    assert list(map(int, (powerfs.mountpoint / "export").read_text().split())) == list(range(COUNT))


def test_an_export_that_cannot_be_synced_commits_nothing(sedge, powerfs):
    powerfs.fail_sync(1, "export")
    with open(powerfs.mountpoint / "export", "wb") as out:
        run = sedge.spawn("consume", "t", "-g", "g", "-e", stdout=out, stderr=subprocess.PIPE)
    assert b"could not be synced" in run.communicate(timeout=PATIENCE_S)[1] and run.returncode == 5
    assert rest(sedge) == list(range(COUNT))


def test_progress_is_committed_while_the_script_is_busy(sedge):
    run = start_member(sedge)
    for _ in range(3):
        run.stdout.readline()
    wait_until(lambda: committed(sedge) in ([1], [2]), "records before the third are committed")
    run.kill()
    run.wait()
    assert committed(sedge) in ([1], [2])


def test_a_socket_is_treated_like_a_pipe(sedge):
    ours, theirs = socket.socketpair()
    with theirs:
        run = sedge.spawn("consume", "t", "-g", "g", "-e", stdout=theirs)
    with ours:
        assert ours.recv(1) == b"0"
    assert run.wait(PATIENCE_S) == 0
    assert rest(sedge) == list(range(COUNT))


def test_a_busy_script_stays_a_member_and_shares_its_partitions(sedge):
    sedge.run("topic", "create", "jobs", "-p", 4)
    sedge.run("produce", "jobs", "-K", ":", stdin=b"".join(b"%d:%d\n" % (n, n) for n in range(COUNT)))
    busy = start_member(sedge, "-e", topic="jobs")
    seen = [busy.stdout.readline()]
    (member,) = sedge.json("group", "describe", "g")["members"]
    other = start_member(sedge, "-e", topic="jobs")
    seen.append(other.stdout.readline())  # the busy member has given up partitions while its output was blocked
    assert member["member"] in [each["member"] for each in sedge.json("group", "describe", "g")["members"]]
    with subprocess.Popen(["cat"], stdin=other.stdout, stdout=subprocess.PIPE) as reader:
        seen += busy.stdout.readlines() + reader.stdout.readlines()
    assert (busy.wait(), other.wait()) == (0, 0)
    assert set(map(int, seen)) == set(range(COUNT))
    assert len(seen) <= COUNT + 2  # only what was in the pipe comes twice


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize("group", [(), ("-g", "g")], ids=["alone", "group"])
def test_one_signal_ends_a_blocked_consumer_between_two_records(sedge, group, number):
    line = b"x" * 100_000 + b"\n"
    sedge.run("topic", "create", "large")
    sedge.run("produce", "large", stdin=line * 5)
    run = sedge.spawn("consume", "large", "-e", *group, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    wait_until(lambda: bytes_in(run.stdout) == fcntl.fcntl(run.stdout, fcntl.F_GETPIPE_SZ), "the pipe is full")
    run.send_signal(number)
    assert run.wait(PATIENCE_S) == 5
    assert run.stdout.read() == line + b"sedge: stopped by a signal, before the end\n"
    assert len(sedge.lines("consume", "large", "-e", *group)) == 5


def test_one_signal_ends_a_consumer_on_a_terminal_that_nobody_reads(sedge):
    sedge.run("produce", "t", stdin=b"x" * 500_000)
    screen, terminal = os.openpty()
    run = sedge.spawn("consume", "t", "-e", "-o", -1, stdout=terminal, stderr=terminal)
    assert os.read(screen, 1) == b"x"
    run.terminate()
    assert run.wait(PATIENCE_S) == 5
    os.close(screen)
    os.close(terminal)


def test_the_pipe_stays_blocking_for_other_writers(sedge):
    reader, writer = os.pipe()
    run = sedge.spawn("consume", "t", stdout=writer)
    assert os.read(reader, 1) == b"0"
    assert os.get_blocking(writer)
    os.close(reader)
    os.close(writer)
    assert run.wait(PATIENCE_S) == 0


def test_a_reader_that_is_always_behind_costs_no_memory(sedge):
    line = b"x" * 1500 + b"\n"
    sedge.run("produce", "t", stdin=line * 100_000)
    with sedge.spawn("consume", "t", "-o", COUNT, stdout=subprocess.PIPE, bufsize=0) as consumer:
        try:
            resident, left = [], 100_000 * len(line)
            for until in (left * 3 // 4, left // 10):
                while left > until:
                    left -= len(consumer.stdout.read(4096))
                with open(f"/proc/{consumer.pid}/statm") as pages:
                    resident.append(int(pages.read().split()[1]) * os.sysconf("SC_PAGESIZE"))
        finally:
            consumer.kill()
    assert resident[1] - resident[0] < 40 << 20
