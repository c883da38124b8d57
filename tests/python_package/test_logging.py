"""Programs that ship their log through the package, whose own messages then come back to it."""

import textwrap

import pytest

from support import read_all, run_python, values

PRELUDE = """
import functools, logging, logging.handlers, sys, threading, sedge
_, address, topic = sys.argv
producer = functools.cache(lambda: sedge.Producer(address, timeout=60))

def ship_log(send, **methods):
    handler = type("Shipper", (logging.Handler,), {"emit": lambda _, record: send(record.getMessage()), **methods})()
    logging.basicConfig(level=logging.DEBUG, handlers=[handler])
    return handler
"""


def run(program, address, topic):
    return run_python(PRELUDE + textwrap.dedent(program), address, topic)


@pytest.mark.parametrize(
    "send",
    [
        "producer().send(topic, text)",
        "producer().send(topic, text).result()",
        "(producer().send(topic, text), producer().flush())",
        "sedge.Producer(address).send(topic, text).result()",
    ],
)
def test_a_handler_ships_the_programs_messages_and_the_packages(node, topic, send):
    program = f"""
        ship_log(lambda text: {send})
        logging.info("one")
        logging.info("two")
        with sedge.Consumer(address, topic) as consumer:
            next(each for each in consumer if each.value.startswith(b"connected to node"))
    """
    assert run(program, node.address, topic) == (0, "", "")
    stored = values(read_all(node.address, topic))
    assert [each for each in stored if b"connected" not in each] == [b"one", b"two"]
    assert len(stored) < 10


def test_the_report_of_a_failed_record_does_not_circle(proxy, topic):
    proxy.on_request = lambda api, _: "not_authorized" if api == "produce" else None
    program = """
        sent = []
        ship_log(lambda text: sent.append(producer().send(topic, text)))
        logging.root.setLevel(logging.INFO)
        logging.info("rejected")
        for _ in range(20):
            try:
                producer().flush()
            except sedge.NotAuthorizedError:
                pass
        print(len(sent))
    """
    report = f"1 record for partition 0 of topic '{topic}' failed: fake not_authorized\n"
    assert run(program, proxy.address, topic) == (0, "2\n", report)


def test_handlers_are_flushed_at_exit_before_their_producer_closes(node, topic):
    program = """
        shipper = ship_log(lambda text: producer().send(topic, text), flush=lambda _: producer().flush())
        logging.root.handlers = [logging.handlers.MemoryHandler(100, target=shipper)]
        producer()
        logging.info("buffered")
    """
    assert run(program, node.address, topic) == (0, "", "")
    assert b"buffered" in values(read_all(node.address, topic))


def test_a_client_works_while_logging_is_being_configured(node, topic):
    program = """
        import logging.config
        def new_handler():
            print(producer().send(topic).result().offset)
            return logging.NullHandler()
        logging.config.dictConfig({"version": 1, "handlers": {"shipper": {"()": new_handler}}})
    """
    assert run(program, node.address, topic) == (0, "0\n", "")


def test_a_handler_that_waits_for_a_callback_that_logs_gets_an_error(node, topic):
    program = """
        shared = sedge.Producer(address, linger_ms=100_000)
        shared.send(topic).add_done_callback(lambda _: logging.info("delivered"))
        ship_log(lambda text: text == "wait" and shared.flush())
        logging.info("wait")
    """
    code, _, errors = run(program, node.address, topic)
    assert code == 1 and errors.endswith("give the handler a producer of its own\n")
