"""The worker: commits, retries, dead letters, outages and rebalances."""

import asyncio
import contextlib
import itertools
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, fill, numbers, read_all, values


@pytest.fixture
def failed(admin, name):
    return admin.create_topic(f"{name}.failed").name


def committed(admin, group):
    with contextlib.suppress(sedge.UnknownGroupError):
        return sum(admin.describe_group(group).offsets.values())
    return 0


def fail(_):
    raise OSError("no paper")


@contextlib.contextmanager
def running(worker, handler):
    with ThreadPoolExecutor() as pool:
        run = pool.submit(worker.run, handler)
        try:
            yield
        finally:
            worker.stop()
            run.result(PATIENCE_S)


def test_each_record_is_committed_after_its_handler(node, admin, topic):
    fill(node.address, topic, numbers(5))
    worker, seen = sedge.Worker(node.address, topic, group=topic), []

    def handle(record):
        seen.append(committed(admin, topic))
        if record.offset == 2:
            worker.stop()

    worker.run(handle)
    assert (seen, committed(admin, topic), admin.describe_group(topic).members) == ([0, 1, 2], 3, ())


def test_an_idle_worker_returns_and_leaves(node, admin, topic):
    sedge.Worker(node.address, topic, group=topic).run(fail, idle_timeout=0.1)
    assert admin.describe_group(topic).members == ()


def test_without_a_dead_letter_topic_it_stops_after_growing_pauses(node, admin, topic, caplog):
    fill(node.address, topic, [b"0", b"bad", b"2"])
    worker, times = sedge.Worker(node.address, topic, group=topic, retry_pause=0.02, max_retry_pause=0.05), []
    with pytest.raises(sedge.JobFailedError, match=f"offset 1 in partition 0 of topic '{topic}' failed 4 ") as caught:
        worker.run(lambda record: (times.append(time.monotonic()), int(record.value)))
    assert re.findall(r"retry in (\S+) s", caplog.text) == ["0.02", "0.04", "0.05"]
    assert len(times) == 5 and times[-1] - times[1] >= 0.11
    assert caught.value.record.value == b"bad" and isinstance(caught.value.__cause__, ValueError)
    assert committed(admin, topic) == 1


def test_a_dead_letter_has_the_record_and_the_error(node, admin, topic, failed):
    headers = [("dead-letter.attempts", b"9"), ("tag", b"a"), ("tag", None)]
    fill(node.address, topic, [b"1", b"2", b"text", b"3"], key=b"key", headers=headers, timestamp_ms=1234)
    seen = []

    def handle(record):
        seen.append(record.value)
        if record.value == 2 or seen == [1]:
            raise OSError("ø" * 5000)

    options = {"retries": 1, "retry_pause": 0, "dead_letter": failed, "value_deserializer": int}
    with running(sedge.Worker(node.address, topic, group="printers", **options), handle):
        wait_until(lambda: committed(admin, "printers") == 4, "all are committed")
    first, second = read_all(node.address, failed)
    assert seen == [1, 1, 2, 2, 3]
    assert (first.key, first.value, first.timestamp_ms, second.value) == (b"key", b"2", 1234, b"text")
    assert first.headers == (
        *headers[1:],
        ("dead-letter.error", ("OSError: " + "ø" * 507).encode()),
        ("dead-letter.topic", topic.encode()),
        ("dead-letter.partition", b"0"),
        ("dead-letter.offset", b"1"),
        ("dead-letter.group", b"printers"),
        ("dead-letter.attempts", b"2"),
    )


def test_the_commit_waits_for_the_dead_letters_acknowledgement(node, proxy, admin, topic, failed, caplog):
    fill(node.address, topic, [b"job"])
    proxy.on_response = lambda api, frames: "timed_out" if api == "produce" else frames
    worker = sedge.Worker(proxy.address, topic, group=topic, retries=0, dead_letter=failed, timeout=1)
    with running(worker, fail):
        wait_until(lambda: "cannot store a dead letter" in caplog.text, "the worker reports the outage")
        assert committed(admin, topic) == 0
        proxy.on_response = lambda _, frames: frames
        wait_until(lambda: committed(admin, topic) == 1, "the commit")
    assert values(read_all(node.address, failed)) == [b"job"]


def test_a_rejected_dead_letter_stops_the_worker(node, proxy, admin, topic, failed):
    fill(node.address, topic, [b"job"])
    proxy.on_request = lambda api, _: "record_too_large" if api == "produce" else None
    with pytest.raises(sedge.JobFailedError, match=r"offset 0 .*no paper.*record_too_large"):
        sedge.Worker(proxy.address, topic, group=topic, retries=0, dead_letter=failed).run(fail)
    assert committed(admin, topic) == 0


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        ({"dead_letter": "absent"}, sedge.UnknownTopicError, "dead-letter topic 'absent' does not exist"),
        ({"dead_letter": "jobs"}, ValueError, "its own dead-letter topic"),
        ({"dead_letter": "plant.failed"}, ValueError, "its own dead-letter topic"),
        ({"retries": -1}, ValueError, "retries must be"),
        ({"auto_commit": True}, TypeError, "no option auto_commit="),
    ],
)
def test_wrong_options_are_rejected_at_the_start(node, name, options, error, text):
    with pytest.raises(error, match=text):
        sedge.Worker(node.address, ["jobs", "plant.*"], group=name, **options).run(fail)


def test_a_handler_that_has_not_finished_commits_nothing(node, admin, topic, failed):
    async def coroutine(_):
        pass

    def generator(_):
        yield

    def interrupted(_):
        raise KeyboardInterrupt

    fill(node.address, topic, [b"job"])
    worker = sedge.Worker(node.address, topic, group=topic, retry_pause=3600, dead_letter=failed)
    for handler, error in ((coroutine, TypeError), (generator, TypeError), (interrupted, KeyboardInterrupt)):
        with pytest.raises(error):
            worker.run(handler)
    worker.run(lambda _: fail(worker.stop()))
    assert (committed(admin, topic), read_all(node.address, failed)) == (0, [])


def test_it_waits_out_outages_at_the_start_and_at_a_commit(new_node, caplog):
    node, seen = new_node("restarting").start(), []

    def handle(record):
        if not seen:
            node.kill()
        seen.append(record.value)

    with sedge.Admin(node.address, timeout=PATIENCE_S) as admin:
        fill(node.address, admin.create_topic("jobs").name, numbers(3))
        node.stop()
        with running(sedge.Worker(node.address, "jobs", group="workers", timeout=1), handle):
            for step in ("join", "commit"):
                wait_until(lambda step=step: f"cannot {step}" in caplog.text, "the worker reports the outage")
                node.spawn()
            wait_until(lambda: committed(admin, "workers") == 3, "all are committed")
    assert [value for value, _ in itertools.groupby(seen)] == numbers(3)


def test_a_job_longer_than_the_session_survives_a_rebalance(node, proxy, admin, wide_topic):
    for partition in range(4):
        fill(node.address, wide_topic, numbers(10, 10 * partition), partition=partition)
    seen, requests, may_finish = [], [], threading.Event()
    proxy.on_request = lambda api, _: requests.append(api)
    first, second = (sedge.Worker(each.address, wide_topic, group="long", session_ms=3000) for each in (proxy, node))
    with running(first, lambda record: (seen.append(record), may_finish.wait(PATIENCE_S))):
        wait_until(lambda: seen, "the long job begins")
        with running(second, seen.append):
            wait_until(lambda: requests.count("group_heartbeat") > 12, "more than a session of heartbeats")
            assert len(admin.describe_group("long").members) == 2
            may_finish.set()
            wait_until(lambda: committed(admin, "long") == 40, "all are committed")
    assert sorted(values(seen), key=int) == numbers(40)


def test_a_removed_member_leaves_its_record_to_the_next_owner(node, proxy, admin, topic, failed, caplog):
    fill(node.address, topic, numbers(2))
    seen = []

    def handle(record):
        seen.append(record.offset)
        if len(seen) == 1:
            proxy.on_request = lambda api, _: "busy" if api == "group_heartbeat" else None
            wait_until(lambda: not admin.describe_group(topic).members, "the session expires")
            proxy.on_request = lambda api, _: None
            wait_until(lambda: admin.describe_group(topic).members, "the worker joins again")
            fail(record)

    worker = sedge.Worker(proxy.address, topic, group=topic, retries=0, dead_letter=failed, session_ms=2000)
    with running(worker, handle):
        wait_until(lambda: committed(admin, topic) == 2, "all are committed")
    assert (seen, read_all(node.address, failed)) == ([0, 0, 1], [])
    assert "lost its partition" in caplog.text


def test_the_asyncio_worker_awaits_its_handler_and_can_be_cancelled(node, admin, topic, failed):
    async def handle(record):
        if await asyncio.to_thread(int, record.value) == 2:
            asyncio.current_task().cancel()
            await asyncio.Event().wait()

    fill(node.address, topic, [b"0", b"bad", b"2"])
    with pytest.raises(asyncio.CancelledError):
        asyncio.run(sedge.aio.Worker(node.address, topic, group=topic, retry_pause=0, dead_letter=failed).run(handle))
    assert (committed(admin, topic), values(read_all(node.address, failed))) == (2, [b"bad"])
