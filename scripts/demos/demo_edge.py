"""The story of `scripts/demo edge`: MQTT in at a site, a link over an uplink that fails, and Kafka out at a hub."""

import json
import signal
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from typing import Any

from demo_story import DemoFailed, DemoNode, compare, readings, say
from end_cleanly import end_cleanly
from free_ports import free_base_port
from uplink_proxy import UplinkProxy

TOPIC = "mqtt"
PASSWORD = "only-for-this-demo"
PATIENCE_S = 60
Readings = dict[str, list[str]]  # by MQTT topic, in order


def run(command: list[str], given: str = "") -> str:
    done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    if done.returncode != 0:
        raise DemoFailed(f"{Path(command[0]).name} ended with {done.returncode}: {done.stderr}")
    return done.stdout


def wait(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise DemoFailed(f"waited in vain until {what}")
        time.sleep(0.1)


class Side:
    """A mesh of one node, with keys of its own and one further port."""

    def __init__(self, programs: Path, folder: Path, name: str, listen_option: str) -> None:
        self.keys = folder / name / "keys"
        self.port = str(free_base_port())
        self.node = DemoNode(programs, folder / name, name, [])
        self.node.command += [listen_option, f"127.0.0.1:{self.port}"]
        self._sedge = [str(programs / "sedge"), "-n", self.node.address, "--timeout", f"{PATIENCE_S}s"]
        run([*self._sedge, "security", "init", str(self.keys)])
        self._sedge += ["--mesh-key", str(self.keys / "mesh.key"), "--identity", str(self.keys / "admin.key_secret")]

    def sedge(self, *words: str, given: str = "") -> str:
        return run([*self._sedge, *words], given)

    def add_user(self, name: str, operation: str, *how: str) -> None:
        self.sedge("user", "add", name, *how, given=PASSWORD)
        self.sedge("acl", "allow", name, operation, "--topic", TOPIC)

    def stored(self) -> int:
        partitions = json.loads(self.sedge("--json", "topic", "describe", TOPIC))["partitions"]
        return sum(each["high_watermark"] for each in partitions)


class EdgeStory:
    def __init__(self, programs: Path, folder: Path) -> None:
        self.site = Side(programs, folder, "site", "--mqtt-listen")
        self.hub = Side(programs, folder, "hub", "--kafka-listen")
        self.uplink = UplinkProxy(self.hub.node.address)
        self.sent: Readings = defaultdict(list)
        self.ticks = 0

    def link(self) -> Any:
        return json.loads(self.site.sedge("--json", "link", "describe", "uplink"))

    def total(self) -> int:
        return sum(map(len, self.sent.values()))

    def set_up(self) -> None:
        site, hub = self.site, self.hub
        for side in (site, hub):
            side.node.start()
            side.sedge("topic", "create", TOPIC, "-p", "2", "--if-not-exists")
        site.add_user("sensor", "write", "--password-stdin")
        hub.add_user("analyst", "read", "--password-stdin")
        hub.add_user("site", "write", "--out", str(hub.keys))
        keys = ["--remote-mesh-key", str(hub.keys / "mesh.key"), "--remote-identity", str(hub.keys / "site.key_secret")]
        site.sedge(
            "link", "create", "uplink", "--remote", self.uplink.address, "--push", TOPIC, "--keep-until-sent", *keys
        )
        say(f"a site takes MQTT on port {site.port}, and a hub serves Kafka's clients on port {hub.port}")
        say(f"an encrypted link pushes the site's topic '{TOPIC}' to the hub, as a user that may only write it")

    def publish(self, ticks: int) -> None:
        """Reads /proc so often, and sends each kind of reading to an MQTT topic of its own."""
        lines: Readings = defaultdict(list)
        for _ in range(ticks):
            self.ticks += 1
            for name, value in readings():
                kind = name.split(".")[0].rstrip("0123456789")
                lines[f"plant/gateway/{kind}"].append(json.dumps({"tick": self.ticks, "name": name, **value}))
            time.sleep(0.02)
        for topic, values in lines.items():
            login = ["-h", "127.0.0.1", "-p", self.site.port, "-u", "sensor", "-P", PASSWORD]
            run(["mosquitto_pub", *login, "-q", "1", "-t", topic, "-l"], "".join(f"{each}\n" for each in values))
            self.sent[topic] += values

    def fail(self) -> None:
        self.publish(10)
        wait("the link has caught up", lambda: self.link()["copied_records"] == self.total())
        say(f"mosquitto_pub has sent {self.total()} readings of /proc to the site, and the hub has them")

        self.uplink.loses_responses = True
        confirmed = self.hub.stored()
        self.publish(10)
        wait("the hub stores more", lambda: self.hub.stored() > confirmed)
        self.uplink.cut()
        say(
            f"the uplink is cut; the hub has stored {self.hub.stored() - confirmed} more, but the site never learned it"
        )

        self.publish(30)
        wait("the link stalls", lambda: self.link()["stall"])
        say(f"the site goes on; `sedge link describe` says: {self.link()['stall']['message']}")
        for side in (self.site, self.hub):
            side.node.end(signal.SIGKILL)
        say(f"kill -9 of both sides; the site holds {self.total()} readings")

    def recover(self) -> None:
        for side in (self.site, self.hub):
            side.node.start()
        self.publish(10)
        say(f"both are back, the uplink is not; the hub has {self.hub.stored()} of {self.total()} readings")
        self.uplink.restore()
        wait(
            "the link has caught up", lambda: self.hub.stored() >= self.total() and self.link()["state"] == "caught_up"
        )
        say("the uplink returns, and the link catches up")

    def check(self) -> None:
        settings = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-256", "sasl.username=analyst"]
        login = [word for each in [*settings, f"sasl.password={PASSWORD}"] for word in ("-X", each)]
        output = run(["kcat", "-b", f"127.0.0.1:{self.hub.port}", *login, "-C", "-t", TOPIC, "-e", "-f", "%k %s\n"])
        found: Readings = defaultdict(list)
        for line in output.splitlines():
            topic, value = line.split(" ", 1)
            found[topic].append(value)
        say(f"kcat reads {sum(map(len, found.values()))} of {self.total()} readings at the hub; the last is")
        print(f"          {output.splitlines()[-1] if output else 'missing'}")
        if differences := list(compare(self.sent, found)):
            raise DemoFailed("readings are missing, doubled or out of order:\n" + "\n".join(differences))
        say("every reading of every MQTT topic is there once, in order")

    def tell(self) -> None:
        nodes = (self.site.node, self.hub.node)
        try:
            for step in (self.set_up, self.fail, self.recover, self.check):
                step()
        except DemoFailed, subprocess.SubprocessError:
            for log in (node.log for node in nodes if node.log.exists()):
                print(f"--- {log.name}\n{log.read_text()[-3000:]}", file=sys.stderr)
            raise
        finally:
            for node in nodes:
                node.end(signal.SIGTERM)


def main() -> None:
    end_cleanly()
    with tempfile.TemporaryDirectory(prefix="sedge-demo-") as folder:
        try:
            EdgeStory(Path(sys.argv[1]), Path(folder)).tell()
        except (DemoFailed, OSError, subprocess.SubprocessError) as failure:
            sys.exit(f"demo failed: {failure}")
    print("nothing lost, nothing doubled", flush=True)


if __name__ == "__main__":
    main()
