"""Kafka's command-line tools for topics, configs, groups and offsets, and its console consumer."""

import re
from collections import Counter

from ..apache_kafka import kafka_class_path, log_level
from ..site import PARTITIONS, Site

MAIN_CLASSES = {
    "topics": "org.apache.kafka.tools.TopicCommand",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
}
TOPIC, GROUP = "lines", "readers"


class Tools:
    def __init__(self, site: Site) -> None:
        self.runs = 0
        self._site, self._class_path = site, kafka_class_path()

    def run(self, tool: str, words: str) -> str:
        """Returns what `kafka-TOOL.sh WORDS` prints. Some tools report a failure only there."""
        self.runs += 1
        self._site.say(f"kafka-{tool} {words}")
        command = [MAIN_CLASSES[tool], "--bootstrap-server", self._site.bootstrap, *words.split()]
        jvm = self._site.java(f"{self.runs:02}-{tool}", self._class_path, *command, options=[log_level("error")])
        output = jvm.finish()
        assert not re.search(r"^Error|^\s+at org\.apache", output, re.MULTILINE), output
        return output

    def positions(self) -> dict[int, tuple[int, ...]]:
        """The committed offset, the end and the lag of each partition."""
        rows = [line.split() for line in self.run("consumer-groups", f"--describe --group {GROUP}").splitlines()]
        return {int(row[2]): tuple(map(int, row[3:6])) for row in rows if row[:2] == [GROUP, TOPIC]}


def expect(found: object, expected: object) -> None:
    assert found == expected, f"found {found}, expected {expected}"


def write_lines(site: Site) -> dict[int, int]:
    """Returns each partition's end. Java must read Sedge's own batches in each codec, also above one lz4 block."""
    shares = [site.lines[partition::PARTITIONS] for partition in range(PARTITIONS)]
    for partition, codec in enumerate(("lz4", "zstd", "snappy")):
        text = "\n".join(shares[partition]).encode()
        site.sedge.run("produce", TOPIC, "--partition", partition, "--compression", codec, stdin=text)
    return dict(enumerate(map(len, shares)))


def check_topic_without_its_leader(site: Site, tools: Tools) -> None:
    site.kill_leader(TOPIC)
    tools.run("configs", f"--alter --topic {TOPIC} --add-config retention.bytes=500000000 --delete-config retention.ms")
    described = tools.run("configs", f"--describe --topic {TOPIC}")
    expected = {"min.insync.replicas": "2", "retention.bytes": "500000000"}
    expect(dict(re.findall(r"^  (\S+)=(\S*) sensitive", described, re.MULTILINE)), expected)

    for partition in range(PARTITIONS):
        site.mesh.wait_in_sync(TOPIC, 2, partition)
    described = tools.run("topics", "--describe --under-replicated-partitions")
    rows = re.findall(rf"Topic: {TOPIC}\s+Partition: (\d)\s+Leader: (\d+)\s+Replicas: (\S+)\s+Isr: (\S+)", described)
    shapes = [
        (int(at), leader in isr.split(","), ids.count(",") + 1, isr.count(",") + 1) for at, leader, ids, isr in rows
    ]
    expect(shapes, [(partition, True, 3, 2) for partition in range(PARTITIONS)])


def check_group_without_its_coordinator(site: Site, tools: Tools, ends: dict[int, int]) -> None:
    read = tools.run(
        "console-consumer", f"--topic {TOPIC} --group {GROUP} --from-beginning --max-messages {len(site.lines)}"
    )
    read = re.sub(r"\AThe consumer rebalance protocol .*\n", "", read)  # the tool's advertisement
    assert Counter(read.splitlines()[:-1]) == Counter(site.lines), "the console consumer printed other lines"
    site.kill_coordinator()
    expect(tools.positions(), {partition: (end, end, 0) for partition, end in ends.items()})
    expect(tools.run("consumer-groups", "--list").split(), [GROUP])

    tools.run("consumer-groups", f"--reset-offsets --group {GROUP} --topic {TOPIC} --shift-by -10 --execute")
    site.sedge.run("group", "seek", GROUP, "--topic", TOPIC, "--partition", 0, "--to", 5)
    shifted = {partition: (end - 10, end, 10) for partition, end in ends.items()}
    expect(tools.positions(), {**shifted, 0: (5, ends[0], ends[0] - 5)})
    tools.run("consumer-groups", f"--delete --group {GROUP}")
    expect(site.sedge.json("group", "list")["groups"], [])


def run(site: Site) -> str:
    tools = Tools(site)
    settings = "--config min.insync.replicas=2 --config retention.ms=3600000"
    tools.run("topics", f"--create --topic {TOPIC} --partitions 2 --replication-factor 3 {settings}")
    tools.run("topics", f"--alter --topic {TOPIC} --partitions {PARTITIONS}")
    expect(site.mesh.describe(TOPIC)["config"]["retention"], "1h")
    for partition in range(PARTITIONS):
        site.mesh.wait_in_sync(TOPIC, 3, partition)
    ends = write_lines(site)

    check_topic_without_its_leader(site, tools)
    expect(tools.run("get-offsets", f"--topic {TOPIC}").split(), [f"{TOPIC}:{at}:{end}" for at, end in ends.items()])
    check_group_without_its_coordinator(site, tools, ends)
    tools.run("topics", f"--delete --topic {TOPIC}")
    expect(tools.run("topics", "--list").split(), ["__consumer_offsets"])
    return f"{tools.runs} commands of {len(MAIN_CLASSES)} tools gave the known answers for {len(site.lines)} lines"
