"""Kafka's real clients against nodes of our own: kcat and confluent-kafka, which both use librdkafka."""

import subprocess
from collections.abc import Callable, Iterable
from typing import Any

import confluent_kafka
from confluent_kafka.admin import AdminClient

from harness import Mesh, Node, wait_until
from harness.node import PATIENCE_S, free_base_port

Settings = dict[str, Any]
# librdkafka's default pauses would only make the tests slow.
QUICK = {"reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 200, "topic.metadata.refresh.interval.ms": 1000}


def with_kafka(node: Node, *options: str) -> Node:
    """Gives a node that has not started a Kafka port."""
    node.options += ["--kafka-listen", f"127.0.0.1:{free_base_port()}", *options]
    return node


def kafka_mesh(new_node: Callable[..., Node]) -> Mesh:
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes:
        with_kafka(node)
    return mesh


def kafka_address(node: Node) -> str:
    return node.options[node.options.index("--kafka-listen") + 1]


def refusals(node: Node, reason: str) -> float:
    return node.metric(f'sedge_kafka_refused_total{{reason="{reason}"}}')


def kcat(node: Node, *words: str, stdin: bytes = b"", ok: bool = True) -> subprocess.CompletedProcess[bytes]:
    command = ["kcat", "-b", kafka_address(node), "-X", "fetch.wait.max.ms=20", *words]
    done = subprocess.run(command, input=stdin, capture_output=True, timeout=PATIENCE_S, check=False)
    assert (done.returncode == 0) == ok, done.stderr.decode()
    return done


class Kafka:
    """Makes clients with the same settings."""

    def __init__(self, *nodes: Node, settings: Settings | None = None) -> None:
        self.settings = {"bootstrap.servers": ",".join(map(kafka_address, nodes)), **QUICK, **(settings or {})}
        self.admin = AdminClient(self.settings)

    def producer(self, settings: Settings | None = None) -> confluent_kafka.Producer:
        return confluent_kafka.Producer({**self.settings, "retry.backoff.ms": 20, **(settings or {})})

    def consumer(self, group: str = "unused", settings: Settings | None = None) -> confluent_kafka.Consumer:
        usual = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "check.crcs": True}
        quick = {"fetch.wait.max.ms": 20, "fetch.error.backoff.ms": 20, "heartbeat.interval.ms": 100}
        return confluent_kafka.Consumer({**self.settings, **usual, **quick, **(settings or {})})

    def produce(self, topic: str, records: Iterable[Settings], settings: Settings | None = None) -> list[Any]:
        """Returns each record's offset, or the name of its error."""
        producer, outcomes = self.producer(settings), []
        for record in records:
            producer.produce(topic, on_delivery=lambda *report: outcomes.append(outcome(*report)), **record)
        assert producer.flush(PATIENCE_S) == 0
        return outcomes

    def read(self, topic: str, partition: int = 0, settings: Settings | None = None) -> list[confluent_kafka.Message]:
        """All records of a partition, up to its end."""
        consumer = self.consumer(settings={"enable.partition.eof": True, **(settings or {})})
        consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)])
        found = []
        while not (message := next_message(consumer)).error():
            found.append(message)
        consumer.close()
        assert message.error().name() == "_PARTITION_EOF", message.error()
        return found

    def values(self, topic: str, partition: int = 0, settings: Settings | None = None) -> list[bytes | None]:
        return [message.value() for message in self.read(topic, partition, settings)]


def outcome(error: confluent_kafka.KafkaError | None, message: confluent_kafka.Message) -> int | str:
    return error.name() if error else message.offset()


def next_message(consumer: confluent_kafka.Consumer) -> confluent_kafka.Message:
    return wait_until(lambda: consumer.consume(1, 0.05), "a record")[0]


def results(futures: dict[Any, Any]) -> list[Any]:
    """Of an AdminClient's request: each result, or the name of its error."""
    return [
        each.exception(PATIENCE_S).args[0].name() if each.exception(PATIENCE_S) else each.result()
        for each in futures.values()
    ]
