"""A producer and a group member that run while a test breaks the mesh."""

import threading
from concurrent.futures import ThreadPoolExecutor

import sedge

from harness import wait_until
from support import PATIENCE_S, read_all

IN_FLIGHT = 200


class Load:
    def __init__(self, address, topic, partitions, **keys):
        self._topic, self._partitions, self._keys = topic, partitions, keys
        self._producer = sedge.Producer(address, batch_bytes=500, timeout=PATIENCE_S, **keys)
        self._consumer = sedge.Consumer(address, topic, group=topic, commit_every_ms=50, timeout=PATIENCE_S, **keys)
        self._futures, self._seen = [], set()
        self._is_stopping = threading.Event()
        self._pool = ThreadPoolExecutor(2)

    def __enter__(self):
        self._work = [self._pool.submit(self._produce), self._pool.submit(self._consume)]
        return self

    def __exit__(self, *_):
        self._is_stopping.set()
        self._consumer.close()
        self._producer.close(timeout=0)
        self._pool.shutdown()

    def _produce(self):
        while not self._is_stopping.is_set():
            number = len(self._futures)
            self._futures.append(self._producer.send(self._topic, b"%d" % number, partition=number % self._partitions))
            if number >= IN_FLIGHT:
                self._futures[number - IN_FLIGHT].result()

    def _consume(self):
        for record in self._consumer:
            self._seen.add(record[1:5])

    def wait_for_progress(self):
        """Until each partition has delivered records that are sent from now on."""
        self._wait_until_seen(len(self._futures) + 2 * self._partitions)

    def _wait_until_seen(self, count):
        def has_seen():
            for work in self._work:
                assert not work.done() or work.result() is None
            wanted = self._futures[count - self._partitions : count]
            return len(wanted) == self._partitions and all(
                each.done() and (*each.result()[1:3], None, b"%d" % number) in self._seen
                for number, each in enumerate(wanted, count - self._partitions)
            )

        wait_until(has_seen, "new records reach the consumer")

    def check(self, address):
        """Each record is stored once, in order, where its future says, and the consumer has seen exactly these."""
        self._is_stopping.set()
        self._work[0].result(PATIENCE_S)
        self._producer.flush(PATIENCE_S)
        self._wait_until_seen(len(self._futures))
        self._consumer.commit()
        count = self._partitions
        expected = {(number % count, number // count, None, b"%d" % number) for number in range(len(self._futures))}
        assert {(*each.result()[1:3], None, b"%d" % number) for number, each in enumerate(self._futures)} == expected
        assert {record[1:5] for record in read_all(address, self._topic, **self._keys)} == expected
        assert self._seen == expected
