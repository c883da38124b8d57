"""Helpers for the tests of the Python package."""

import itertools
import os
import subprocess
import sys
import textwrap
import threading
from pathlib import Path

import msgpack
import sedge
import zmq

from harness.node import PATIENCE_S, wait_until

ROOT = Path(__file__).resolve().parents[2]


def numbers(count, first=0):
    return [b"%d" % number for number in range(first, first + count)]


def fill(address, topic, values, **options):
    with sedge.Producer(address, timeout=PATIENCE_S) as producer:
        for value in values:
            producer.send(topic, value, **options)


def take(consumer, count):
    records = list(itertools.islice(consumer.records(timeout=PATIENCE_S), count))
    assert len(records) == count
    return records


def values(records):
    return [record.value for record in records]


def read_to_end(address, topic, isolation="committed"):
    """As read_all, for a topic whose offsets do not all hold a record. It waits until no transaction is unfinished."""
    with sedge.Admin(address, timeout=PATIENCE_S) as admin:
        wait_until(lambda: not admin.list_transactions(), "the transactions end")
        wait_until(
            lambda: all(each.stable_end == each.end for each in admin.describe_topic(topic).partitions),
            "the markers are stored",
        )
        ends = admin.list_offsets(topic)
    records = []
    with sedge.Consumer(address, topic, isolation=isolation, timeout=PATIENCE_S) as consumer:

        def is_at_end():
            records.extend(consumer.poll(0, max_records=10**6))
            return all(offset >= ends[partition] for partition, offset in consumer.positions().items())

        wait_until(is_at_end, "the consumer reaches the end")
    return records


def read_all(address, topic, **keys):
    """Every record that the topic has now."""
    with sedge.Admin(address, timeout=PATIENCE_S, **keys) as admin:
        count = sum(admin.list_offsets(topic).values())
    with sedge.Consumer(address, topics=[topic], timeout=PATIENCE_S, **keys) as consumer:
        return take(consumer, count)


def start_python(source, *arguments):
    """Runs a program that can import the package. Its output is text."""
    return subprocess.Popen(
        [sys.executable, "-B", "-u", "-c", textwrap.dedent(source), *arguments],
        env={**os.environ, "PYTHONPATH": str(ROOT / "client/python")},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def run_python(source, *arguments):
    """Returns the exit code, the output and the error output."""
    with start_python(source, *arguments) as process:
        try:
            output, errors = process.communicate(timeout=PATIENCE_S)
        finally:
            process.kill()
    return process.returncode, output, errors


class TamperingProxy:
    """Passes messages between clients and one node. A test can replace what the two hooks return.

    `on_request(api, fields)` returns None to pass the request on, an error name to respond with instead, or "drop".
    `on_response(api, frames)` returns the frames for the client, or an error name.
    """

    def __init__(self, node_address):
        self.on_request = lambda api, fields: None
        self.on_response = lambda api, frames: frames
        self._node_address = node_address
        self._context = zmq.Context()
        self._context.linger = 0
        self._front = self._context.socket(zmq.ROUTER)
        self.address = f"127.0.0.1:{self._front.bind_to_random_port('tcp://127.0.0.1')}"
        self._backs, self._clients, self._apis = {}, {}, {}
        self._poller = zmq.Poller()
        self._is_stopping = False
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._is_stopping = True
        self._thread.join()
        self._context.destroy()

    def _run(self):
        self._poller.register(self._front, zmq.POLLIN)
        while not self._is_stopping:
            for socket, _ in self._poller.poll(10):
                if socket is self._front:
                    self._pass_request(*socket.recv_multipart())
                else:
                    self._pass_response(self._clients[socket], socket.recv_multipart())

    def _pass_request(self, client, *frames):
        unpacker = msgpack.Unpacker()
        unpacker.feed(frames[0])
        version, api, correlation_id, fields = unpacker.unpack()
        verdict = self.on_request(api, fields)
        if verdict is None:
            self._apis[client, correlation_id] = api
            self._back_of(client).send_multipart(frames)
        elif verdict != "drop":
            self._respond(client, correlation_id, verdict)

    def _pass_response(self, client, frames):
        correlation_id = msgpack.unpackb(frames[0])[1]
        verdict = self.on_response(self._apis.pop((client, correlation_id)), frames)
        if isinstance(verdict, str):
            self._respond(client, correlation_id, verdict)
        else:
            self._front.send_multipart([client, *verdict])

    def _respond(self, client, correlation_id, error):
        self._front.send_multipart([client, msgpack.packb([1, correlation_id, error, {"message": f"fake {error}"}])])

    def _back_of(self, client):
        if client not in self._backs:
            back = self._backs[client] = self._context.socket(zmq.DEALER)
            back.connect(f"tcp://{self._node_address}")
            self._clients[back] = client
            self._poller.register(back, zmq.POLLIN)
        return self._backs[client]
