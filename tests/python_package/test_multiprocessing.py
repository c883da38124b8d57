"""Workers of multiprocessing that end without closing their clients."""

import textwrap

import pytest

from support import fill, numbers, read_all, run_python, values

MODULE = """
import concurrent.futures, ctypes, functools, itertools, multiprocessing, signal, sys, threading, warnings, sedge
warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of fork() with threads
_, address, topic, method = sys.argv
context = multiprocessing.get_context(method)
producer = functools.cache(lambda: sedge.Producer(address, linger_ms=100_000))

def send(number):
    producer().send(topic, str(number))

def in_process(work, *arguments):
    process = context.Process(target=work, args=arguments)
    process.start()
    process.join()

def terminate_when_ready(work):
    ready = context.Event()
    process = context.Process(target=work, args=[ready], daemon=True)
    process.start()
    ready.wait()
    process.terminate()
    process.join()
    return process.exitcode
"""
all_methods = pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])


@pytest.fixture
def run(tmp_path, node, topic):
    def run_module(main, definitions="", method="fork", address=node.address):
        path = tmp_path / "program.py"
        path.write_text(f"{MODULE}{textwrap.dedent(definitions)}\nif __name__ == '__main__':\n    {main}\n")
        return run_python(f"import runpy; runpy.run_path({str(path)!r}, run_name='__main__')", address, topic, method)

    return run_module


@all_methods
@pytest.mark.parametrize(
    "main",
    [
        "with context.Pool(2) as pool: pool.map(send, range(4))",
        "with context.Pool(1, maxtasksperchild=1) as pool: pool.map(send, range(4), 2)",
        "with concurrent.futures.ProcessPoolExecutor(2, context) as pool: list(pool.map(send, range(4)))",
    ],
    ids=["terminated", "replaced", "executor"],
)
def test_the_records_of_a_pool_are_stored(run, node, topic, method, main):
    assert run(main, method=method) == (0, "", "")
    assert sorted(values(read_all(node.address, topic))) == numbers(4)


def test_a_producer_created_at_import_is_flushed(run, node, topic):
    assert run("in_process(send, 0)", "producer()", "spawn") == (0, "", "")
    assert values(read_all(node.address, topic)) == numbers(1)


def test_a_thread_may_outlive_the_workers_function(run, node, topic):
    work = """
        def work():
            send(0)
            threading.Thread(target=lambda: (threading.main_thread().join(), send(1))).start()
    """
    assert run("in_process(work)", work) == (0, "", "")
    assert values(read_all(node.address, topic)) == numbers(2)


def test_a_consumer_commits_and_leaves(run, node, admin, topic):
    fill(node.address, topic, numbers(2))
    work = """
        def work():
            global consumer
            consumer = sedge.Consumer(address, topic, group=topic)
            next(consumer), next(consumer)
    """
    assert run("in_process(work)", work) == (0, "", "")
    group = admin.describe_group(topic)
    assert (group.members, group.offsets) == ((), {(topic, 0): 1})


def test_a_failure_is_printed(run, proxy):
    proxy.on_request = lambda api, _: "not_authorized" if api == "produce" else None
    _, _, errors = run("with context.Pool(1) as pool: pool.map(send, range(3))", address=proxy.address)
    assert errors.startswith("3 records for partition 0")


@pytest.mark.parametrize(
    "activity",
    [
        "ready.set(); any(map(send, itertools.count(1)))",
        "lock, mutex = ctypes.CDLL(None).pthread_mutex_lock, bytes(256); lock(mutex); "
        "threading.Timer(0.1, ready.set).start(); lock(mutex)",
    ],
    ids=["sending", "stuck in native code"],
)
def test_a_busy_worker_can_be_terminated(run, node, topic, activity):
    assert run("print(terminate_when_ready(work) < 0)", f"def work(ready): send(0); {activity}") == (0, "True\n", "")
    assert read_all(node.address, topic)[0].value == b"0"


def test_the_applications_handler_of_sigterm_stays(run, node, topic):
    work = """
        def work(ready):
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
            send(0)
            ready.set()
            while True:
                pass
    """
    assert run("print(terminate_when_ready(work))", work) == (0, "7\n", "")
    assert values(read_all(node.address, topic)) == numbers(1)
