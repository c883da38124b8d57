"""Writes a job's input and reads its output, with confluent-kafka."""

import queue
import threading

import confluent_kafka

from kafka_support import Kafka

LINES_PER_STEP = 20
STEP_S = 0.1


class Feed:
    """Writes lines at 200 a second in the background, so that faults hit a job at work. A line's key is its index."""

    def __init__(self, kafka: Kafka, topic: str, lines: list[str]) -> None:
        self.released = 0
        self._topic, self._lines = topic, lines
        # Joins in Kafka Streams expect keys in the partitions that Java's producer would choose.
        settings = {"enable.idempotence": True, "message.timeout.ms": 0, "partitioner": "murmur2_random"}
        self._producer = kafka.producer(settings)
        self._waiting: queue.SimpleQueue[int] = queue.SimpleQueue()
        self._errors: list[confluent_kafka.KafkaError] = []
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._write)
        self._thread.start()

    def release(self, end: int) -> None:
        """Lets the lines before that index flow."""
        for index in range(self.released, end):
            self._waiting.put(index)
        self.released = end

    def check(self) -> None:
        assert self._thread.is_alive() and not self._errors, f"could not write to {self._topic}: {self._errors[:3]}"

    def close(self) -> None:
        self._closed.set()
        self._thread.join()
        self._producer.purge(blocking=False)

    def _write(self) -> None:
        while not self._closed.wait(STEP_S):
            for _ in range(min(LINES_PER_STEP, self._waiting.qsize())):
                index = self._waiting.get()
                self._producer.produce(self._topic, self._lines[index], str(index), on_delivery=self._note)
            self._producer.poll(0)

    def _note(self, error: confluent_kafka.KafkaError | None, _: confluent_kafka.Message) -> None:
        if error:
            self._errors.append(error)


class Tail:
    """Collects the committed records of a topic, in order within each partition."""

    def __init__(self, kafka: Kafka, topic: str, partitions: int) -> None:
        self._records: list[confluent_kafka.Message] = []
        self._consumer = kafka.consumer(settings={"isolation.level": "read_committed", "fetch.wait.max.ms": 200})
        start = confluent_kafka.OFFSET_BEGINNING
        self._consumer.assign([confluent_kafka.TopicPartition(topic, each, start) for each in range(partitions)])

    def records(self) -> list[confluent_kafka.Message]:
        """All that have arrived so far."""
        for message in self._consumer.consume(100_000, 0.1):
            assert not message.error(), message.error()
            self._records.append(message)
        return self._records

    def close(self) -> None:
        self._consumer.close()
