"""`sedge consume --exec`, and with it the group worker of libsedge."""

import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from harness import Sedge, wait_until
from harness.node import PATIENCE_S

WORKER = ("consume", "jobs", "-g", "g", "--exec")
GATED = "cat >> begun; cat gate"
NOTED = "sh -c 'echo $$ >> begun; exec cat gate'"


@pytest.fixture
def sedge(node, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    os.mkfifo("gate")
    (tmp_path / "begun").touch()
    sedge = Sedge(node)
    for topic in ("jobs", "failed"):
        sedge.run("topic", "create", topic)
    return sedge


@pytest.fixture
def start(sedge):
    workers = []

    def start(*words):
        workers.append(sedge.spawn(*WORKER, *words))
        return workers[-1]

    yield start
    for worker in workers:
        worker.kill()
        worker.wait()
    os.close(os.open("gate", os.O_RDWR))  # ends a job that still waits


def begun(folder, text):
    wait_until(lambda: (folder / "begun").read_text() == text, f"the jobs {text} have begun")


def left(sedge):
    return sedge.lines("consume", "jobs", "-g", "g", "-e")


def test_a_record_is_data_and_never_code(sedge, tmp_path):
    text = "$(touch ran); `touch ran` '\""
    records = [{"key": text, "value": text, "headers": {"h": text}}, {"key": "\0", "value": None}]
    sedge.run("produce", "jobs", "--input", "json", stdin=json.dumps(records).encode())
    lines = sedge.lines(*WORKER, "cat; echo; env", "-e")
    headers = json.dumps({"h": text}, separators=(",", ":"))
    for variable in (f"KEY={text}", f"HEADERS={headers}", "KEY_BASE64=AA==", "TOMBSTONE=1", "OFFSET=1", "TOPIC=jobs"):
        assert "SEDGE_RECORD_" + variable in lines
    assert lines[0] == text and not (tmp_path / "ran").exists() and left(sedge) == []


def test_a_bad_job_becomes_a_dead_letter(sedge):
    bad = {"key": "k", "value": "x" * 200_000, "timestamp_ms": 5, "headers": {"h": "1", "dead-letter.group": "old"}}
    sedge.run("produce", "jobs", "--input", "json", stdin=json.dumps([bad, {"value": "flaky"}]).encode())
    job = "[ $SEDGE_RECORD_OFFSET$SEDGE_RECORD_ATTEMPT = 12 ] || { cat >&2; echo broken >&2; echo noise; exit 7; }"
    lines = sedge.lines("--json", *WORKER, job, "--dead-letter", "failed", "--retry-pause", "1ms", "--wait", "300ms")
    assert [json.loads(line)["outcome"] for line in lines] == [*["retry"] * 3, "dead_letter", "retry", "done"]
    letter = sedge.json("consume", "failed", "-e")
    error = letter["headers"].pop("dead-letter.error")
    assert error.startswith("exit code 7") and error.endswith("broken") and len(error) <= 1024
    added = {"topic": "jobs", "partition": "0", "offset": "0", "group": "g", "attempts": "4"}
    bad["headers"] |= {f"dead-letter.{name}": value for name, value in added.items()}
    assert {name: letter[name] for name in bad} == bad and left(sedge) == []


@pytest.mark.parametrize("options", [(), ("--dead-letter", "failed")])
def test_a_job_that_cannot_be_put_aside_stays_uncommitted(sedge, options):
    sedge.run("topic", "alter", "failed", "cleanup=compact")  # takes no record without a key
    sedge.run("produce", "jobs", stdin=b"good\nbad\nlater\n")
    done = sedge.run(*WORKER, "grep good", "--retries", 0, *options, ok=False)
    assert done.returncode == 5 and b"'jobs' partition 0 offset 1" in done.stderr
    assert left(sedge) == ["bad", "later"]


def test_mistakes_are_refused_before_any_job(sedge):
    sedge.run("produce", "jobs", stdin=b"a\n")
    for words, cause in (
        ((*WORKER, "true", "--dead-letter", "missing"), b"dead-letter topic 'missing'"),
        ((*WORKER, "true", "fail*", "--dead-letter", "failed"), b"the worker reads it"),
        ((*WORKER, " "), b"needs a command"),
        ((*WORKER, "touch ran; echo 'open", "--dead-letter", "failed"), b"cannot run: exit code 2"),
        (("consume", "jobs", "--exec", "true"), b"--group"),
    ):
        assert cause in sedge.run(*words, ok=False).stderr
    assert left(sedge) == ["a"]


@pytest.mark.parametrize("command", ["./missing", "./begun"])
def test_a_command_that_cannot_start_makes_no_dead_letters(sedge, command):
    sedge.run("produce", "jobs", stdin=b"a\nb\n")
    options = ("--retries", 1, "--retry-pause", "1ms", "--dead-letter", "failed", "-e")
    done = sedge.run(*WORKER, command, *options, ok=False)
    assert done.returncode == 5 and b"cannot run (exit code 12" in done.stderr
    assert sedge.lines("consume", "failed", "-e") == []
    sedge.run(*WORKER, command + " || exit 1", *options)
    assert sedge.lines("consume", "failed", "-e") == ["a", "b"]


def test_the_member_stays_through_a_job_longer_than_its_session(sedge, start, tmp_path):
    sedge.run("produce", "jobs", stdin=b"a\nb\n")
    worker = start(GATED, "--session-timeout", "2s")
    begun(tmp_path, "a")
    assert sedge.lines(*WORKER, "cat", "--wait", "3s") == []
    worker.terminate()
    (tmp_path / "gate").write_text("")
    assert worker.wait(PATIENCE_S) == 0 and left(sedge) == ["b"]


def test_a_second_signal_kills_the_job_and_keeps_its_record(sedge, start, tmp_path):
    sedge.run("produce", "jobs", stdin=b"a\n")
    worker = start(GATED, "--retries", 0, "--dead-letter", "failed")
    begun(tmp_path, "a")
    worker.terminate()
    worker.send_signal(signal.SIGINT)
    assert worker.wait(PATIENCE_S) == 0 and left(sedge) == ["a"]


def test_outages_at_the_start_and_before_a_dead_letter(node, sedge, start, tmp_path):
    sedge.run("produce", "jobs", stdin=b"a\n")
    node.kill()
    start(GATED + "; false", "--retries", 0, "--dead-letter", "failed")
    node.start()
    begun(tmp_path, "a")
    node.kill()
    (tmp_path / "gate").write_text("")
    node.start()
    sedge.run("produce", "jobs", stdin=b"b\n")
    begun(tmp_path, "ab")
    assert sedge.lines("consume", "failed", "-e") == ["a"]


def test_workers_that_come_and_go_run_each_job_once(sedge, start, tmp_path):
    jobs = [str(number) for number in range(200)]
    sedge.run("topic", "alter", "jobs", "partitions=4")
    sedge.run("produce", "jobs", "--partitioner", "round-robin", stdin="\n".join(jobs).encode())
    workers = [start('read -r job; echo "$job" >> begun', "-e", *more) for more in ((), ("-n", 10), ())]
    assert [worker.wait(PATIENCE_S) for worker in workers] == [0, 0, 0]
    assert sorted((tmp_path / "begun").read_text().split()) == sorted(jobs)


def is_alive(pid):
    try:
        return "State:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False


def noted_pids(folder, count):
    wait_until(lambda: len((folder / "begun").read_text().split()) == count, "the job's programs have begun")
    return [int(each) for each in (folder / "begun").read_text().split()]


@pytest.mark.parametrize("death", [signal.SIGKILL, signal.SIGUSR1], ids=lambda each: each.name)
def test_a_job_and_its_descendants_die_with_the_worker(sedge, start, tmp_path, death):
    sedge.run("produce", "jobs", stdin=b"a\n")
    worker = start(f"echo $$ >> begun; {NOTED} & (setsid {NOTED} &); timeout 600 {NOTED}; touch went_on")
    pids = noted_pids(tmp_path, 4)
    worker.send_signal(death)
    wait_until(lambda: not any(map(is_alive, pids)), "all programs of the job have ended")
    assert not (tmp_path / "went_on").exists()


def test_a_job_dies_if_its_keeper_is_killed_with_the_worker(sedge, start, tmp_path):
    sedge.run("produce", "jobs", stdin=b"a\n")
    worker = start(f"echo $PPID $$ >> begun; {NOTED} | {NOTED}")
    keeper, *pids = noted_pids(tmp_path, 4)
    wait_until(lambda: os.readlink(f"/proc/{keeper}/fd/0").startswith("pipe"), "the keeper has tied the job")
    worker.send_signal(signal.SIGSTOP)
    os.kill(keeper, signal.SIGKILL)
    worker.kill()
    wait_until(lambda: not any(map(is_alive, pids)), "all programs of the job have ended")


@pytest.mark.parametrize("is_read", [True, False])
def test_a_program_of_a_finished_job_outlives_the_worker(sedge, tmp_path, is_read):
    sedge.run("produce", "jobs", stdin=b"start\nkill\n")
    program = "cat gate; seq 100000 >&2; echo $? > code"
    job = f'if [ "$(cat)" = start ]; then ({program}) & else echo $$ >> begun; exec sleep 600; fi'
    with sedge.spawn(*WORKER, job, stderr=subprocess.PIPE) as worker:
        try:
            (second_job,) = noted_pids(tmp_path, 1)
        finally:
            worker.kill()
        wait_until(lambda: not is_alive(second_job), "the running job has ended")
        os.close(os.open("gate", os.O_WRONLY))
        if is_read:
            assert worker.stderr.read().endswith(b"\n100000\n")
    code = tmp_path / "code"
    assert wait_until(lambda: code.exists() and code.read_text(), "the program has ended") == "0\n"
