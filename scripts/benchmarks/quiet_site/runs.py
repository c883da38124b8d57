"""One function for each kind of run. Each returns its counts for a second."""

import argparse
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence

from harness import Node, Sedge, wait_until
from harness.keys import Keys
from harness.mesh import Mesh
from harness.mosquitto import Mosquitto
from http_client import Certificates
from link_support import add_link_user, create_link, wait_stored

from .box import RADIO_ROUND_TRIP_S, Boxes, Counts, wake_ups
from .devices import PORT, Devices

SETTLE_S = 30
# A rejected link's pauses grow for ten minutes, and an idle node stores its running time most often after its start.
LONG_SETTLE_S = 660
SEGMENTS_BEFORE_REUSE = 7
MOST_MESSAGES_IN_SEGMENT = 3_800


def rates(read: Callable[[], Counts], work: Callable[[float], None], seconds: float) -> Counts:
    before = read()
    work(seconds)
    return {name: (count - before[name]) / seconds for name, count in read().items()}


def with_mqtt(boxes: Boxes, node: Node, place: int) -> Node:
    node.options += ["--mqtt-listen", f"{boxes.host(place)}:{PORT}", "--busy-poll", "false"]
    return node


def start_subscriber(boxes: Boxes, place: int) -> None:
    boxes.keep_running(["mosquitto_sub", "-h", boxes.host(place), "-q", "1", "-c", "-i", "panel", "-t", "plant/#"])


class Site:
    """A node with a persistent subscriber, and a link with keys to its hub."""

    def __init__(
        self,
        boxes: Boxes,
        settings: Sequence[str] = (),
        link: Sequence[str] = (),
        is_rejected: bool = False,
        has_group: bool = True,
    ) -> None:
        self.boxes = boxes
        self.hub = boxes.net.place(boxes.nodes.make("hub", keys=Keys(boxes.folder / "keys")), 2).start()
        self.node = with_mqtt(boxes, boxes.net.place(boxes.nodes.make("site", boxes.card.path / "data"), 1), 1)
        self.node.options += ["--http-listen", f"{boxes.host(1)}:7780"]
        sedge = Sedge(self.node.start())
        sedge.run("topic", "create", "mqtt", *settings)
        Sedge(self.hub).run("topic", "create", "commands")
        if not is_rejected:
            add_link_user(self.hub)
        create_link(self.node, "hub", self.hub, "--push", "mqtt", *link)
        start_subscriber(boxes, 1)
        if has_group:
            boxes.keep_running(sedge.command("consume", "mqtt", "-g", "office"))
        self.devices = Devices(boxes, [boxes.host(1)])

    def fill_segments(self, count: int) -> None:
        """The node looks every ten seconds whether a segment of lone records should end."""
        for _ in range(count):
            self.devices.hurry(MOST_MESSAGES_IN_SEGMENT)
            self.devices.live(11)

    def counts(self) -> Counts:
        assert self.node.process is not None
        syncs = self.node.metrics()["sedge_journal_syncs_total"]
        return {**counts_of(self.boxes, self.node.process), "syncs": syncs}


def counts_of(boxes: Boxes, process: subprocess.Popen[bytes]) -> Counts:
    return {**boxes.on_the_line(), "written": boxes.card.written_bytes(), "wake_ups": wake_ups(process)}


def busy_site(
    boxes: Boxes,
    options: argparse.Namespace,
    settings: Sequence[str] = (),
    link: Sequence[str] = (),
    reuses_files: bool = False,
) -> Counts:
    site = Site(boxes, settings, link)
    if reuses_files:
        site.fill_segments(SEGMENTS_BEFORE_REUSE)
    site.devices.live(SETTLE_S)
    counts = rates(site.counts, site.devices.live, options.seconds)
    Sedge(site.node).run("link", "resume", "hub")
    wait_stored(site.hub, "mqtt", len(site.devices.waits_s))
    return counts


def site_with_lazytime(boxes: Boxes, options: argparse.Namespace) -> Counts:
    subprocess.run(["mount", "-o", "remount,lazytime", boxes.card.path], check=True)
    return busy_site(boxes, options, ["-c", "durability=os"])


def idle_site(boxes: Boxes, options: argparse.Namespace, is_rejected: bool = False) -> Counts:
    site = Site(boxes, link=["--pull", "commands"], is_rejected=is_rejected, has_group=False)
    site.devices.live(1)
    time.sleep(min(LONG_SETTLE_S, 1.1 * options.seconds))
    return rates(site.counts, time.sleep, options.seconds)


def site_after_power_cut(boxes: Boxes, options: argparse.Namespace) -> Counts:
    """Cuts the power three times, since the time depends on how full the open segment is."""
    site, times_s = Site(boxes), []
    site.devices.hurry(options.day_messages)
    site.devices.live(SETTLE_S)
    for messages in (1_000, 2_000, MOST_MESSAGES_IN_SEGMENT):
        site.devices.hurry(messages)
        boxes.card.cut()
        site.node.kill()
        boxes.card.slow_down()
        began = time.monotonic()
        site.node.start()
        times_s.append(time.monotonic() - began)
        site.devices = Devices(boxes, [boxes.host(1)])
    return {"ready_s": max(times_s)}


def three_nodes(boxes: Boxes, options: argparse.Namespace) -> Counts:
    mesh = Mesh(boxes.nodes.make, 3).move_to(boxes.net)
    for place, node in enumerate(mesh.nodes, 1):
        with_mqtt(boxes, node, place)
    mesh.start()
    start_subscriber(boxes, 3)
    devices = Devices(boxes, [boxes.host(place) for place in (1, 2, 3)])
    devices.live(SETTLE_S / 2)
    time.sleep(SETTLE_S / 2)
    idle = rates(boxes.on_the_line, time.sleep, options.seconds / 2)
    devices.waits_s.clear()
    busy = rates(boxes.on_the_line, devices.live, options.seconds / 2)
    counts = {name: busy[name] - idle[name] for name in busy} | {f"idle_{name}": idle[name] for name in idle}
    return counts | {"round_trips": statistics.median(devices.waits_s) / RADIO_ROUND_TRIP_S}


def mosquitto_site(
    boxes: Boxes, options: argparse.Namespace, saving: Sequence[str] = (), is_idle: bool = False
) -> Counts:
    """With a bridge over TLS to a second Mosquitto."""
    authority = Certificates(boxes.folder / "ca")
    certificate, key = authority.pair("hub")
    hub = Mosquitto(boxes.folder / "hub", f"certfile {certificate}", f"keyfile {key}", "allow_anonymous true")
    bridge = ["connection hub", f"address {boxes.host(2)}:{PORT}", "topic plant/# out 1", "topic commands/# in 1"]
    tls = [f"bridge_cafile {authority.ca}", "bridge_insecure true"]
    site = Mosquitto(boxes.card.path / "data", "allow_anonymous true", "log_dest none", *saving, *bridge, *tls)
    for place, broker in ((2, hub), (1, site)):
        boxes.net.place(broker, place).address = f"{boxes.host(place)}:{PORT}"
        boxes.enter_context(broker)
    wait_until(lambda: "New bridge connected" in hub.log_path.read_text(), "Mosquitto's bridge is up")
    start_subscriber(boxes, 1)
    devices = Devices(boxes, [boxes.host(1)])
    devices.live(SETTLE_S)
    return rates(lambda: counts_of(boxes, site.process), time.sleep if is_idle else devices.live, options.seconds)
