"""Clients and the life of their process: exit, signals, fork and garbage collection."""

import os
import signal
import threading

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, fill, numbers, read_all, run_python, start_python, values


def test_exit_sends_the_records_and_leaves_the_group(node, admin, topic):
    program = """
        import sys, sedge
        _, address, topic = sys.argv
        consumer = sedge.Consumer(address, topic, group=topic, session_ms=3_600_000)
        producer = sedge.Producer(address, linger_ms=100_000)
        producer.send(topic, b"at exit")
        sedge.Producer(address, linger_ms=100_000).send(topic, b"dropped producer")
    """
    assert run_python(program, node.address, topic) == (0, "", "")
    assert sorted(values(read_all(node.address, topic))) == [b"at exit", b"dropped producer"]
    assert admin.describe_group(topic).members == ()


def test_exit_gives_each_record_its_delivery_timeout(node, proxy, topic):
    program = """
        import sys, sedge
        sedge._runtime.process_exit._GRACE_S = 0.01
        sedge.Producer(sys.argv[1], delivery_timeout_ms=int(sys.argv[3])).send(sys.argv[2], b"late")
    """
    refusals = ["not_leader"] * 5
    proxy.on_request = lambda api, _: refusals.pop() if api == "produce" and refusals else None
    assert run_python(program, proxy.address, topic, "600000") == (0, "", "")
    assert values(read_all(node.address, topic)) == [b"late"]
    proxy.on_request = lambda api, _: "not_leader" if api == "produce" else None
    assert "1 record for partition 0" in run_python(program, proxy.address, topic, "300")[2]


def test_a_failure_at_exit_is_printed(proxy, topic):
    proxy.on_request = lambda api, _: "not_authorized" if api == "produce" else None
    _, _, errors = run_python("import sys, sedge; sedge.Producer(sys.argv[1]).send(sys.argv[2])", proxy.address, topic)
    assert errors == f"1 record for partition 0 of topic '{topic}' failed: fake not_authorized\n"


@pytest.mark.parametrize(
    "statement",
    [
        "with sedge.Consumer(address, topic, group=topic) as consumer: print(); list(consumer)",
        "with sedge.Producer(address) as producer: future = producer.send(topic); print(); future.result()",
    ],
    ids=["reading", "sending"],
)
def test_ctrl_c_ends_a_wait(proxy, topic, statement):
    proxy.on_request = lambda api, _: "not_leader" if api == "produce" else None
    program = f"""
        import signal, sys, sedge
        signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job inherits SIG_IGN
        _, address, topic = sys.argv
        {statement}
    """
    with start_python(program, proxy.address, topic) as process:
        assert process.stdout.readline() == "\n"
        process.send_signal(signal.SIGINT)
        _, errors = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == -signal.SIGINT
    assert errors.endswith("KeyboardInterrupt\n") and errors.count("Traceback") == 1
    assert ("1 record for" in errors) == ("Producer" in statement)


def test_an_application_may_continue_after_any_interrupt(node, topic):
    program = """
        import signal, sys, sedge
        _, address, topic = sys.argv
        is_armed = False

        def interrupt(*_):
            global is_armed
            if is_armed:
                is_armed = False
                raise KeyboardInterrupt

        producer = sedge.Producer(address, batch_bytes=3000, buffer_bytes=9000)
        consumer = sedge.Consumer(address, topic, fetch_bytes=3000, buffer_bytes=9000)
        futures, seen = {b"first": producer.send(topic, b"first")}, {}
        signal.signal(signal.SIGALRM, interrupt)
        signal.setitimer(signal.ITIMER_REAL, 0.0003, 0.0003)
        for number in range(10_000):
            try:
                is_armed = True
                futures[b"%d" % number] = producer.send(topic, b"%d" % number)
                is_armed = False
            except KeyboardInterrupt:
                pass
        last = producer.send(topic, b"last").result().offset

        def read():  # in Python 3.13.0, an interrupt at a loop's jump can escape a `try` of the same function
            for record in consumer:
                seen[record.offset] = record.value
                if record.offset == last:
                    break

        while last not in seen:
            try:
                is_armed = True
                read()
                is_armed = False
            except KeyboardInterrupt:
                pass
        signal.setitimer(signal.ITIMER_REAL, 0)
        assert list(seen) == list(range(last + 1)) and len(set(seen.values())) == len(seen)
        assert all(seen[future.result().offset] == value for value, future in futures.items())
    """
    code, _, errors = run_python(program, node.address, topic)
    assert code == 0, errors


def test_a_signal_handler_may_close_clients(node, topic):
    fill(node.address, topic, [b"first"])
    program = """
        import signal, sys, sedge
        _, address, topic = sys.argv
        consumer = sedge.Consumer(address, topic, group=topic)
        signal.signal(signal.SIGALRM, lambda *_: consumer.close())
        for record in consumer:
            signal.setitimer(signal.ITIMER_REAL, 0.01)
        total = 0
        for attempt in range(1, 21):  # the signal arrives at different places within send()
            producer = sedge.Producer(address, batch_bytes=2000)
            signal.signal(signal.SIGALRM, lambda *_: producer.close())
            futures = [producer.send(topic, b"x")]
            signal.setitimer(signal.ITIMER_REAL, attempt / 5000)
            try:
                while True:
                    futures.append(producer.send(topic, b"x"))
            except sedge.ClosedError:
                total += len({each.result().offset for each in futures})
        print(total)
    """
    code, output, errors = run_python(program, node.address, topic)
    assert (code, errors) == (0, "")
    assert len(read_all(node.address, topic)) == 1 + int(output)


def test_a_forked_child_is_told_and_leaves_the_parent_alone(node, topic):
    fill(node.address, topic, numbers(2))
    program = """
        import os, sys, warnings, sedge
        warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of fork() with threads
        _, address, topic = sys.argv
        with sedge.Producer(address, linger_ms=100_000) as producer, sedge.Consumer(address, topic, group=topic) as c:
            future, loop = producer.send(topic, b"parent"), iter(c)
            next(loop)
            if os.fork() == 0:
                for use in (lambda: producer.send(topic, b"child"), future.result, lambda: next(loop), c.commit):
                    try:
                        use()
                    except sedge.ClosedError as error:
                        print("fork()" in str(error))
                with sedge.Producer(address) as own:
                    own.send(topic, b"child's own")
                sys.exit()
            print(os.wait()[1], future.result().offset, [next(loop).offset for _ in range(3)])
    """
    assert run_python(program, node.address, topic) == (0, "True\n" * 4 + "0 3 [1, 2, 3]\n", "")


def test_dropped_clients_free_their_threads_and_descriptors(node, admin, topic):
    def in_use():
        return threading.active_count(), len(os.listdir("/proc/self/fd"))

    before = in_use()
    for _ in range(5):
        sedge.Producer(node.address).send(topic, b"x").result()
        next(sedge.Consumer(node.address, topic))
        sedge.Admin(node.address).list_topics()
    wait_until(lambda: all(now <= then for now, then in zip(in_use(), before, strict=True)), "all are freed")


def test_an_exit_handler_from_before_the_import_may_send(node, topic):
    program = """
        import atexit, sys
        atexit.register(lambda: producer.send(sys.argv[2], b"goodbye"))
        import sedge
        producer = sedge.Producer(sys.argv[1], linger_ms=100_000)
    """
    assert run_python(program, node.address, topic) == (0, "", "")
    assert values(read_all(node.address, topic)) == [b"goodbye"]


def test_a_signal_handler_may_send_within_send(node, topic):
    program = """
        import signal, sys, sedge
        _, address, topic = sys.argv
        main, handler = [], []

        def on_alarm(*_):
            handler.append(producer.send(topic, str(len(handler)), "handler"))
            if len(handler) < 500:
                signal.setitimer(signal.ITIMER_REAL, 0.0002)

        with sedge.Producer(address, batch_bytes=1000) as producer:
            producer.send(topic)
            signal.signal(signal.SIGALRM, on_alarm)
            on_alarm()
            while len(handler) < 500:
                main.append(producer.send(topic, str(len(main)), "main"))
        for futures in (main, handler):
            print(*(each.result().offset for each in futures))
    """
    code, output, errors = run_python(program, node.address, topic)
    assert (code, errors) == (0, "")
    stored = read_all(node.address, topic)
    for key, line in zip((b"main", b"handler"), output.splitlines(), strict=True):
        expected = list(enumerate(map(int, line.split())))
        assert [(int(each.value), each.offset) for each in stored if each.key == key] == expected


def test_a_signal_handler_that_waits_within_send_gets_an_error(node, topic):
    program = """
        import signal, sys, sedge
        producer = sedge.Producer(sys.argv[1])

        def on_alarm(*_):
            producer.send(sys.argv[2]).result()
            signal.setitimer(signal.ITIMER_REAL, 0.001)

        signal.signal(signal.SIGALRM, on_alarm)
        on_alarm()
        while True:
            producer.send(sys.argv[2])
    """
    assert run_python(program, node.address, topic)[2].endswith("in a signal handler during send()\n")
