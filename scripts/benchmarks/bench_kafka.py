"""Command lines for Kafka brokers on loopback and for their client, as scripts/bench_peers runs them."""

import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

DRIVER = Path(__file__).parent / "peers/kafka/KafkaDriver.java"
CLUSTER_ID = "c2VkZ2UtYmVuY2gtcGVlcg"
HEAP = ("-Xms1G", "-Xmx1G")  # as Kafka's own start script sets it


def java(jars: Path, *words: object) -> list[str]:
    return ["java", "-cp", f"{jars}/*", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", *map(str, words)]


def broker_commands(jars: Path, controller_port: int, count: int) -> list[Callable[[Path, int], list[str]]]:
    """One function for each broker: it formats the data directory and returns the broker's command line.

    The first broker is also the only controller, so that each broker can start before the next one.
    """

    def command(number: int, directory: Path, port: int) -> list[str]:
        controller = f",CONTROLLER://127.0.0.1:{controller_port}" if number == 1 else ""
        settings = {
            "node.id": number,
            "process.roles": "broker,controller" if controller else "broker",
            "controller.quorum.voters": f"1@127.0.0.1:{controller_port}",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{port}{controller}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "log.dirs": directory / "data",
            "controlled.shutdown.enable": "false",
        }
        config = directory / "server.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        formatter = java(jars, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", config)
        subprocess.run(formatter, stdout=subprocess.DEVNULL, check=True)
        return java(jars, *HEAP, "kafka.Kafka", config)

    return [partial(command, number) for number in range(1, count + 1)]
