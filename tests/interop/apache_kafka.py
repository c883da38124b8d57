"""Apache Kafka's own programs. Maven has their jars but not their shell scripts, so callers name the main classes."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from free_ports import free_base_port

from .maven import KAFKA_VERSION, class_path

MODULES = ("kafka_2.13", "kafka-tools", "connect-runtime", "connect-json", "connect-file", "connect-mirror")
CLUSTER_ID = "c2VkZ2UtaW50ZXJvcC10ZQ"


def kafka_class_path(modules: Sequence[str] = MODULES) -> str:
    """By default of the broker, the tools, Connect and MirrorMaker. They log to standard error."""
    artifacts = [f"org.apache.kafka:{module}:{KAFKA_VERSION}" for module in modules]
    jars = class_path("org.slf4j:slf4j-simple:2.0.20", *artifacts).split(":")
    return ":".join(jar for jar in jars if not Path(jar).name.startswith("log4j-slf4j"))


def log_level(level: str) -> str:
    """An option for the JVM."""
    return f"-Dorg.slf4j.simpleLogger.defaultLogLevel={level}"


def write_properties(path: Path, settings: Mapping[str, object]) -> Path:
    path.write_text("".join(f"{key}={value}\n".replace("\\", "\\\\") for key, value in settings.items()))
    return path


@dataclass(frozen=True)
class BrokerPlan:
    """A broker that is a controller too. Run `format_words` to their end once, and then `start_words`."""

    address: str
    format_words: Sequence[object]
    start_words: Sequence[object]


def plan_brokers(
    folder: Path, count: int, more_settings: Callable[[int, str], Mapping[str, object]] = lambda _number, _address: {}
) -> list[BrokerPlan]:
    """Writes the configuration of a cluster on loopback, with its data in `folder`.

    `more_settings` gets a broker's number and address. The `listeners` that it returns come on top of the usual ones.
    """
    ports = {number: free_base_port((0, 1)) for number in range(1, count + 1)}
    plans = []
    for number, port in ports.items():
        settings = {
            "node.id": number,
            "process.roles": "broker,controller",
            "controller.quorum.voters": ",".join(f"{each}@127.0.0.1:{base + 1}" for each, base in ports.items()),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
            "log.dirs": folder / f"kafka-{number}",
            "log.segment.delete.delay.ms": 0,
            "auto.create.topics.enable": "false",
            "group.initial.rebalance.delay.ms": 0,
            "offsets.topic.num.partitions": 1,
            "offsets.topic.replication.factor": count,
        }
        more = dict(more_settings(number, f"127.0.0.1:{port}"))
        if "listeners" in more:
            more["listeners"] = f"{settings['listeners']},{more['listeners']}"
        path = write_properties(folder / f"kafka-{number}.properties", {**settings, **more})
        formatter = ("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", path)
        plans.append(BrokerPlan(f"127.0.0.1:{port}", formatter, ("kafka.Kafka", path)))
    return plans
