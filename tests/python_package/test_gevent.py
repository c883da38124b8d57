"""Programs that gevent has patched, as under gunicorn or Celery."""

import textwrap

import pytest

from support import fill, numbers, read_all, run_python, values


@pytest.fixture(params=["patch_all(); import sedge", "import sedge; patch_all(ssl=False)"], ids=["early", "late"])
def run(request, node, topic):
    prelude = f"from gevent.monkey import patch_all; {request.param}; import gevent, sys; _, address, topic = sys.argv"
    address = node.address.replace("127.0.0.1", "localhost")
    return lambda program: run_python(prelude + textwrap.dedent(program), address, topic)


def test_a_waiting_client_lets_other_greenlets_run(run):
    program = """
        with sedge.Consumer(address, topic, group=topic) as consumer, sedge.Producer(address) as producer:
            reader = gevent.spawn(lambda: {next(consumer).value for _ in range(50)})
            writers = [gevent.spawn(lambda n: producer.send(topic, str(n)).result(), n) for n in range(50)]
            print(len(reader.get()), len({each.get().offset for each in writers}))
            with gevent.Timeout(0.01, False):
                consumer.poll()
            producer.send(topic)
            print(next(consumer).offset)
    """
    assert run(program) == (0, "50 50\n50\n", "")


def test_callbacks_run_in_a_greenlet_before_flush_returns(run):
    program = """
        import gevent.queue
        producer, hubs = sedge.Producer(address, linger_ms=200), gevent.queue.Queue()
        for _ in range(100):
            producer.send(topic).add_done_callback(lambda _: (gevent.idle(), hubs.put(gevent.get_hub())))
        producer.flush()
        print({hubs.get_nowait() for _ in range(100)} == {gevent.get_hub()})
        producer.send(topic).add_done_callback(hubs.put)
        print(hubs.get().result().offset, gevent.wait())
    """
    assert run(program) == (0, "True\n100 True\n", "")


def test_records_leave_while_a_greenlet_computes(run):
    program = """
        producer = sedge.Producer(address)
        future = producer.send(topic)
        while not future.done():
            pass
        print(future.result().offset)
    """
    assert run(program) == (0, "0\n", "")


def test_a_log_handler_a_child_process_and_the_exit_lose_nothing(run, node, topic):
    program = """
        import logging, multiprocessing, warnings
        warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of fork() with threads
        producer = sedge.Producer(address, linger_ms=100_000)
        send = lambda: sedge.Producer(address).send(topic, b"child")
        child = multiprocessing.get_context("fork").Process(target=send)
        child.start()
        child.join()
        handler = logging.Handler()
        handler.emit = lambda record: producer.send(topic, record.name)
        logging.basicConfig(level=logging.DEBUG, handlers=[handler])
        logging.info("")
    """
    assert run(program) == (0, "", "")
    assert set(values(read_all(node.address, topic))) == {b"child", b"root", b"sedge"}


def test_a_signal_handler_may_close_a_consumer(run, node, admin, topic):
    fill(node.address, topic, numbers(1))
    program = """
        import signal
        consumer = sedge.Consumer(address, topic, group=topic)
        signal.signal(signal.SIGALRM, lambda *_: consumer.close())
        for record in consumer:
            signal.setitimer(signal.ITIMER_REAL, 0.05)
    """
    assert run(program) == (0, "", "")
    assert admin.describe_group(topic).members == ()
