"""Telegraf with a persistent session keeps up with 50 readings a second, as on Mosquitto."""

import re
import threading
import time
from pathlib import Path

from harness import Node
from mqtt_support import Device, mqtt_address

from ..maven import CACHE
from ..program import Program
from ..reference import check_each, mqtt_brokers
from ..site import Site

VERSION = "1.41.0"
PROGRAM = CACHE / f"telegraf-{VERSION}/telegraf"
PLUGINS = "inputs.mqtt_consumer,parsers.value,outputs.file,serializers.influx"
# The input is that of docs/reference/recipes.md. Telegraf acknowledges a reading only after the flush that writes it.
CONFIG = """
[agent]
{agent}
[[inputs.mqtt_consumer]]
servers = ["tcp://{host}:{port}"]
topics = ["plant/+/temperature"]
qos = 1
persistent_session = true
client_id = "telegraf"
data_format = "value"
data_type = "float"
[[outputs.file]]
files = ["{output}"]
"""
TOPIC = "plant/oven/temperature"
PER_SECOND, READINGS = 50, 2_000
WHILE_DOWN = 100  # of the readings
LAG_S = 15  # the default of 10 s between flushes, and some more
MOSQUITTO_WINDOW = "max_inflight_messages 1000"  # with its default of 20, Telegraf falls behind


def install(site: Site) -> None:
    """From InfluxData's source. With all plugins, the build would take many times as long."""
    if not PROGRAM.exists():
        site.say(f"building Telegraf {VERSION}")
        go = ("env", f"GOBIN={PROGRAM.parent}", "CGO_ENABLED=0", "go", "install", "-tags", f"custom,{PLUGINS}")
        site.start("go", *go, f"github.com/influxdata/telegraf/cmd/telegraf@v{VERSION}").finish()


def start_telegraf(site: Site, broker: Node, output: Path, agent: str = "") -> Program:
    host, port = mqtt_address(broker)
    output.touch()
    config = output.with_suffix(".conf")
    config.write_text(CONFIG.format(agent=agent, host=host, port=port, output=output))
    return site.start(output.name, PROGRAM, "--config", config)


def subscribe(site: Site, broker: Node, device: Device, output: Path) -> None:
    """A short first run, which leaves the session."""
    telegraf = start_telegraf(site, broker, output, 'flush_interval = "100ms"')

    def passes() -> str:
        device.publish(TOPIC, "-1")
        return output.read_text()

    site.wait(passes, "Telegraf has subscribed")
    telegraf.stop()


def run_with(site: Site, name: str, broker: Node) -> dict[str, object]:
    device, output = Device().connect(broker), site.folder / f"telegraf-{name}"
    subscribe(site, broker, device, site.folder / f"telegraf-{name}-first")
    for number in range(WHILE_DOWN):
        device.publish(TOPIC, str(number))
    telegraf, began = start_telegraf(site, broker, output), time.monotonic()
    for number in range(WHILE_DOWN, READINGS):
        threading.Event().wait(began + (number - WHILE_DOWN) / PER_SECOND - time.monotonic())
        device.paho.publish(TOPIC, str(number), qos=1)  # a slow disk must not lower the rate
    device.publish(TOPIC, "-1")  # returns once the broker has all
    deadline = time.monotonic() + LAG_S

    def written() -> int:
        return len(set(re.findall(r" value=(\d+) ", output.read_text())))

    site.wait(lambda: written() == READINGS or time.monotonic() > deadline, "all readings in the file")
    found: dict[str, object] = {"readings written in time": written()}
    telegraf.stop()
    device.disconnect()
    return found


def run(site: Site) -> str:
    install(site)
    check_each(site, mqtt_brokers(site, MOSQUITTO_WINDOW), run_with, {"readings written in time": READINGS})
    return f"Telegraf {VERSION} wrote all {READINGS} readings within {LAG_S} s of the last"
