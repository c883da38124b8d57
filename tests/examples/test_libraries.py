"""The C++ and Python examples, run as an ordinary user of a node with keys."""

import json
import sys
from pathlib import Path

import pytest

from harness import Sedge
from harness.node import BIN

PYTHON_EXAMPLES = Path(__file__).resolve().parents[2] / "client/examples/python"
LANGUAGES = ("cpp", "python")
each_language = pytest.mark.parametrize("language", LANGUAGES)


def command(language, name, *arguments):
    program = [BIN / "examples" / name] if language == "cpp" else [sys.executable, "-B", PYTHON_EXAMPLES / f"{name}.py"]
    return [*program, *arguments]


@pytest.fixture
def run(start, secured):
    return lambda *words: start(command(*words), **secured.variables)


@each_language
def test_sensor(run, secured, language):
    topic = f"open-readings-{language}"
    secured.admin("topic", "create", topic, "-p", 3)
    sensor = run(language, "sensor", topic, "edge1")
    sensor.wait_until(lambda: secured.admin("consume", topic, "-e"), "a reading")
    sensor.stop()
    for record in map(json.loads, secured.admin("--json", "consume", topic, "-e").splitlines()):
        assert record["key"] == "edge1" and float(record["value"]) >= 0


@each_language
def test_a_refusal_is_explained(run, language):
    sensor = run(language, "sensor", "closed", "edge1")
    assert sensor.wait() == 1 and "sedge acl allow app write" in sensor.errors()
    assert "Traceback" not in sensor.errors()


@each_language
def test_a_node_without_keys_needs_no_key_variables(start, node, language):
    Sedge(node).run("topic", "create", language)
    Sedge(node).run("produce", language, "-k", "kjøl", "-Z", stdin="4 °C\n\n".encode())
    worker = start(command(language, "worker", language, language), SEDGE_NODES=node.address)
    worker.wait_until(lambda: len(worker.lines()) == 2, "both records")
    worker.stop()
    assert worker.lines() == ["0 0 kjøl 4 °C", "0 1 kjøl null"]


def test_workers_share_a_topic_and_commit(run, secured):
    secured.admin("topic", "create", "open-jobs", "-p", 4)
    workers = [run(language, "worker", "open-jobs", "open-workers") for language in LANGUAGES]

    def group():
        return json.loads(secured.admin("--json", "group", "describe", "open-workers", ok=False) or "{}")

    def shares():
        return [len(member["partitions"]) for member in group().get("members", [])]

    workers[0].wait_until(lambda: shares() == [2, 2], "each worker has two partitions")
    secured.admin("produce", "open-jobs", "-K", ":", stdin=b"".join(b"%d:job\n" % n for n in range(200)))
    workers[0].wait_until(lambda: sum(len(worker.lines()) for worker in workers) >= 200, "all jobs")
    assert all(worker.lines() for worker in workers)
    assert sorted(int(line.split()[2]) for worker in workers for line in worker.lines()) == list(range(200))
    for worker in workers:
        worker.stop()
    # The signal can reach the Python worker before it has asked for the record after its last one.
    assert len(secured.admin("consume", "open-jobs", "-g", "open-workers", "-e").splitlines()) <= 1


@each_language
def test_request_and_reply(run, secured, language):
    requests, replies = f"open-requests-{language}", f"open-replies-{language}"
    for topic in (requests, replies):
        secured.admin("topic", "create", topic)
    for headers in ((), ("-H", "reply-to=closed"), ("-H", "reply-to=no topic")):
        secured.admin("produce", requests, *headers, stdin=b"bad\n")
    service = run(language, "service", requests, f"open-service-{language}")
    service.wait_until(lambda: service.errors().count("a reply failed") == 2, "the bad requests are skipped")
    callers = {caller: run(caller, "request", requests, replies, f"from {caller}") for caller in LANGUAGES}
    for caller, program in callers.items():
        assert (program.wait(), program.lines()) == (0, [f"FROM {caller.upper()}"])
    service.stop()
    assert "without reply-to" in service.errors()
