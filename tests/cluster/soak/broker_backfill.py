"""The time that a backlog needs over a shaped line, to or from Mosquitto."""

import subprocess
import threading
import time
from contextlib import ExitStack
from pathlib import Path

from far_systems.broker_support import OPEN_BROKER, link_to, publish_lines
from harness import Client, Node, Nodes, Sedge, wait_until
from harness.line_net import Line, LineNet
from harness.mosquitto import Mosquitto
from harness.net import SUBNET
from link_support import numbered, stored_count, values_of, wait_caught_up, wait_for_link
from mqtt_support import mosquitto

KEY = "plant/backlog"
LOOK_S = 0.1
# Mosquitto's default of 20 allows 100 messages a second with a round trip of 200 ms.
IN_FLIGHT = "max_inflight_messages 1000"


def push(site: Node, broker: Mosquitto, values: list[bytes], limit_s: float) -> tuple[float, list[bytes]]:
    """From the link's creation until Mosquitto's subscriber has the last message."""
    Sedge(site).run("topic", "create", "backlog")
    Sedge(site).run("produce", "backlog", "-k", KEY, stdin=b"\n".join(values) + b"\n")
    session = ["-c", "-i", "subscriber", "-q", "1", "-t", KEY]
    mosquitto("sub", broker, *session, "-E")
    host, port = broker.address.split(":")
    received = broker.folder / "received"
    link_to(site, f"mqtt://{broker.address}", "--push", "backlog")
    began = time.monotonic()
    with received.open("wb") as output:
        command = ["mosquitto_sub", "-h", host, "-p", port, *session, "-C", str(len(values))]
        subprocess.run(command, stdout=output, timeout=limit_s, check=True)
    return time.monotonic() - began, received.read_bytes().split(b"\n")[:-1]


def pull(site: Node, broker: Mosquitto, values: list[bytes], limit_s: float) -> tuple[float, list[bytes]]:
    """From the end of a pause until the last message is stored. A broker keeps a backlog only for a known session."""
    link_to(site, f"mqtt://{broker.address}", "--pull", KEY)
    wait_caught_up(site, "far")
    Sedge(site).run("link", "pause", "far")
    wait_for_link(site, "far", lambda link: link["state"] == "paused", "it pauses")
    connected = ["ss", "-Htn", "state", "established"]
    wait_until(lambda: not subprocess.check_output([*broker.prefix, *connected]), "the broker has no client")
    publish_lines(broker, KEY, values)
    Sedge(site).run("link", "resume", "far")
    began, pause = time.monotonic(), threading.Event()
    with Client(site) as client:
        wait_until(lambda: stored_count(client, "mqtt") >= len(values) or pause.wait(LOOK_S), "the backlog", limit_s)
    return time.monotonic() - began, values_of(site, "mqtt")


def backfill_with_mosquitto(folder: Path, line: Line, direction: str, records: int, record_bytes: int) -> float:
    """Fails unless each record arrives once, and in order."""
    folder.mkdir()
    # mosquitto_pub ends a line at a zero byte.
    values = [value[:record_bytes].replace(b"\0", b".") for value in numbered(0, records, record_bytes)]
    with ExitStack() as stack:
        nodes, net = Nodes(folder), LineNet([line])
        stack.callback(net.clean_up)
        stack.callback(nodes.clean_up, show_logs=False)
        site = net.place(nodes.make("site"), 1).start()
        broker = Mosquitto(folder / "broker", *OPEN_BROKER, IN_FLIGHT)
        broker.address, broker.prefix = f"{SUBNET}.3:1883", ["ip", "netns", "exec", net.space(2)]
        stack.enter_context(broker)
        limit_s = 3 * 8 * records * record_bytes / line.bits_per_s + 300
        took_s, found = {"push": push, "pull": pull}[direction](site, broker, values, limit_s)
        assert found == values, f"{len(found)} records have arrived, which are not the {len(values)} that were sent"
    return took_s
