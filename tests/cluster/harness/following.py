"""Clients that follow a mesh through its failures, and what must be true of the log that they leave behind."""

import random
import threading
import time
from array import array

from .batch import batch
from .client import Client, RequestFailed
from .node import wait_until

PAUSE_S = 0.005  # after a refusal


class AnyNode:
    """Asks one node after the other until one says yes, as PROTOCOL.md section 9 has it. For one thread."""

    def __init__(self, mesh, patience_s=0.1, stop=None):
        self.mesh, self.patience_s, self.stop = mesh, patience_s, stop or threading.Event()
        self.errors = []
        self.turn = 0
        self.clients = {}

    def ask(self, api, body=None, **fields):
        """The answer, or None once `stop` is set."""
        while not self.stop.is_set():
            node = self.mesh.nodes[self.turn % len(self.mesh.nodes)]
            if node.address not in self.clients:
                self.clients[node.address] = Client(node)
            answer = self._ask_one(self.clients[node.address], api, body, fields)
            if answer is not None and answer.error == "ok":
                return answer
            if answer is not None:
                self.errors.append(answer.error)
                self.stop.wait(PAUSE_S)
            self.turn += 1
        return None

    def _ask_one(self, client, api, body, fields):
        wanted = client.send(api, body, **fields)
        deadline = time.monotonic() + self.patience_s + fields.get("max_wait_ms", 0) / 1000
        while (answer := client.receive(max(0, deadline - time.monotonic()))) is not None:
            if answer.correlation_id == wanted:
                return answer
        return None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for client in self.clients.values():
            client.close()


class Follower:
    """A thread that works through AnyNode until it is stopped; what went wrong in it is raised by stop()."""

    def __init__(self, mesh, patience_s):
        self.mesh = mesh
        self._stop = threading.Event()
        self._any = AnyNode(mesh, patience_s, self._stop)
        self._failure = None
        self._thread = threading.Thread(target=self._run, daemon=True)

    @property
    def errors(self):
        """The refusals that it met, in order."""
        return self._any.errors

    def start(self):
        self._thread.start()
        return self

    def _run(self):
        try:
            with self._any:
                while not self._stop.is_set():
                    self._work()
        except BaseException as failure:  # told to whoever waits
            self._failure = failure

    def wait(self, condition, what):
        wait_until(lambda: condition() or not self._thread.is_alive(), what)
        assert self._thread.is_alive(), f"a client ended: {self._failure!r}"
        return self

    def stop(self):
        self._stop.set()
        self._thread.join()
        if self._failure:
            raise self._failure
        return self


class FollowingLoad(Follower):
    """An idempotent producer, one batch at a time; notes every gap between acknowledgements."""

    def __init__(self, mesh, topic, partition=0, records=5, patience_s=0.1):
        super().__init__(mesh, patience_s)
        self.topic, self.partition, self.records = topic, partition, records
        self.producer_id = random.getrandbits(63) | 1
        self.offsets = array("Q")    # where each acknowledged batch begins
        self.latencies_s = array("d")
        self.last_ack = time.monotonic()
        self.longest_gap_s = 0.0

    def start(self):
        self.last_ack = time.monotonic()
        return super().start()

    def value(self, number):
        return f"{self.producer_id:016x} {number:010d}".encode()

    def _next_batch(self):
        sequence = self.acknowledged
        values = [self.value(sequence + i) for i in range(self.records)]
        return batch(values, producer_id=self.producer_id, sequence=sequence)

    def _work(self):
        body = self._next_batch()
        began = time.monotonic()
        answer = self._any.ask("produce", body, topic=self.topic, partition=self.partition)
        if answer is None:
            return
        now = time.monotonic()
        self.longest_gap_s = max(self.longest_gap_s, now - self.last_ack)
        self.last_ack = now
        self.latencies_s.append(now - began)
        self.offsets.append(answer.fields["offset"])

    @property
    def acknowledged(self):
        """Records, which are numbered from 0."""
        return len(self.offsets) * self.records

    def offset_of(self, number):
        """Where the node said that it is, or None if it was not acknowledged."""
        index, place = divmod(number, self.records)
        return self.offsets[index] + place if index < len(self.offsets) else None

    def wait_acknowledged(self, more):
        """Until `more` records beyond those of now were acknowledged."""
        wanted = self.acknowledged + more
        return self.wait(lambda: self.acknowledged >= wanted, f"{more} more acknowledgements")

    def take_gap_s(self):
        """The longest time between two acknowledgements since the last call."""
        gap, self.longest_gap_s = self.longest_gap_s, 0.0
        return gap

    def take_latencies_s(self):
        """How long each batch took since the last call."""
        taken, self.latencies_s = self.latencies_s, array("d")
        return taken

    def check(self, node):
        """Every acknowledged record is there once, in order, as read from this node. Returns how many records there are in all."""
        return check_log(node, [self])

    def check_alike(self, nodes):
        """check() of a stopped load at each node, and all have the same number of records.

        The last batch may have been sent without an answer, and be stored between two reads. It is sent again first."""
        def is_stored(client):
            try:
                answer = client.request("produce", self._next_batch(), topic=self.topic, partition=self.partition)
            except RequestFailed:
                return False
            self.offsets.append(answer.fields["offset"])
            return True

        with Client(nodes[0]) as client:
            wait_until(lambda: is_stored(client), "the last batch is acknowledged")
        ends = [self.check(node) for node in nodes]
        assert len(set(ends)) == 1, f"the nodes' logs end at {ends}"


class LogCheck:
    """Takes the records of one partition from its beginning on: no offset left out, each record of the loads once and in order, and where
    the acknowledgement said."""

    def __init__(self, loads):
        self.end = 0
        self.loads = {load.value(0)[:16]: load for load in loads}
        self.next = dict.fromkeys(self.loads, 0)

    def take(self, records):
        for offset, _, _, value, _ in records:
            assert offset == self.end, f"offset {offset} follows {self.end - 1}"
            self.end += 1
            producer = value[:16]
            if producer not in self.loads:
                continue
            number = int(value[17:])
            assert number == self.next[producer], f"record {number} follows {self.next[producer] - 1} at offset {offset}"
            self.next[producer] += 1
            told = self.loads[producer].offset_of(number)
            assert told in (None, offset), f"record {number} is at offset {offset}, and was acknowledged at {told}"

    def check_complete(self):
        for producer, load in self.loads.items():
            lost = load.acknowledged - self.next[producer]
            assert lost <= 0, f"{lost} acknowledged records lost, the first is number {self.next[producer]}"


def check_log(node, loads):
    """Reads the partition that all these loads went to through one node, and checks it. Returns how many records it has."""
    check = LogCheck(loads)

    def read(client):
        try:
            answer = client.request("fetch", topic=loads[0].topic, partition=loads[0].partition, offset=check.end, plain=True)
        except RequestFailed:
            return None  # for the moment
        check.take(answer.fields["records"])
        return answer

    with Client(node) as client:
        while check.end < wait_until(lambda: read(client), "the log can be read").fields["high_watermark"]:
            pass
    check.check_complete()
    return check.end


class FollowingReader(Follower):
    """A consumer that reads along with the loads from a partition's beginning, through whatever node answers."""

    WAIT_MS = 200

    def __init__(self, loads, patience_s=0.2):
        super().__init__(loads[0].mesh, patience_s)
        self.topic, self.partition = loads[0].topic, loads[0].partition
        self.check = LogCheck(loads)

    def _work(self):
        answer = self._any.ask("fetch", topic=self.topic, partition=self.partition, offset=self.check.end, plain=True,
                               max_wait_ms=self.WAIT_MS)
        if answer is not None:
            self.check.take(answer.fields["records"])

    def wait_complete(self):
        """Until it has seen all that was acknowledged by now."""
        wanted = {producer: load.acknowledged for producer, load in self.check.loads.items()}
        return self.wait(lambda: all(self.check.next[producer] >= count for producer, count in wanted.items()), "a consumer gets to the end")
