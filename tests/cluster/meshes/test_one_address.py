"""Debian's keepalived with the shipped configuration: the devices' address is on the best box."""

import os
import re
import signal
import socket
import subprocess

import pytest

from harness import wait_until
from harness.examples import ROOT
from harness.net import SUBNET
from harness.node import BIN, PATIENCE_S
from harness.sensor import Sensor
from harness.site_net import MQTT_PORT, SiteNet, mqtt_at, wait_healthy
from mqtt_support import Device, stored

COMMON = f"{SUBNET}.100"
VRRP, VRRP_GROUP = 112, "224.0.0.18"
SERVES, STORES = 100, 200  # priorities


class Keepalived:
    def __init__(self, box):
        config, self.log = box.data.with_suffix(".conf"), box.data.with_suffix(".vrrp")
        shipped = (ROOT / "node/keepalived.conf").read_text()
        config.write_text(shipped.replace("192.0.2.10", COMMON).replace("script_user sedge", "script_user root"))
        command = [*box.prefix, "setpriv", "--pdeathsig=TERM", "keepalived"]
        command += ["--dont-fork", "--vrrp", "--log-console", "--no-syslog", "-f", config]
        # The boxes share /run, and keepalived 2.3 also locks the files of the processes that it does not start.
        for option in ("pid", "vrrp_pid", "checkers_pid", "bfd_pid"):
            box.data.with_suffix(f".{option}").unlink(missing_ok=True)
            command.append(f"--{option}={box.data}.{option}")
        environment = box.environment | {"PATH": f"{BIN}:{os.environ['PATH']}:/usr/sbin"}
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=environment, start_new_session=True)

    def wait_priority(self, priority):
        pattern = re.compile(r"effective priority from \d+ to (\d+)")
        wait_until(lambda: pattern.findall(self.log.read_text())[-1:] == [str(priority)], f"priority {priority}")

    def kill(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait(PATIENCE_S)
        print(f"--- {self.log.name}\n{self.log.read_text()}")


class Site:
    def __init__(self, net):
        self.net, self.keepalived = net, {}

    def start(self):
        self.mesh = self.net.start_mesh(3)
        self.boxes = self.mesh.nodes
        for box in self.boxes:
            self.keepalived[box] = Keepalived(box)
        for each in self.keepalived.values():
            each.wait_priority(STORES)
        return self

    def others(self, box):
        return [each for each in self.boxes if each is not box]

    def holder(self, among):
        """Waits until exactly one box holds the address, and is one of these."""

        def found():
            holders = [box for box in self.boxes if f" {COMMON}/" in self.net.ip_at(box.place, "address")]
            return len(holders) == 1 and holders[0] in among and holders[0]

        return wait_until(found, f"one of {[box.name for box in among]} holds the address")

    def switch_off(self, box):
        self.net.cut(box.place)  # first, so that no goodbye gets out
        box.kill()
        self.keepalived.pop(box).kill()
        self.net.ip_at(box.place, "address", "flush", "to", COMMON)

    def switch_on(self, box):
        self.net.heal(box.place)
        box.spawn()
        self.keepalived[box] = Keepalived(box)


@pytest.fixture
def site(tmp_path):
    made = Site(SiteNet(3, tmp_path))
    try:
        yield made.start()
    finally:
        for each in made.keepalived.values():
            each.kill()
        made.net.clean_up()


def next_advertisers(count):
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, VRRP) as listener:
        membership = socket.inet_aton(VRRP_GROUP) + socket.inet_aton(f"{SUBNET}.1")
        listener.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
        listener.settimeout(PATIENCE_S)
        return {listener.recvfrom(100)[1][0] for _ in range(count)}


def switch_holder_off_and_on(site, sensor):
    first = site.holder(site.boxes)
    site.switch_off(first)
    sensor.report(3)
    site.switch_on(first)
    site.keepalived[first].wait_priority(STORES)
    # A box that preempts does so within eight advertisements.
    assert first.host not in next_advertisers(10)


def lose_majority(site, holder):
    """The switch still reaches the lamp."""
    lamp = Device("lamp").connect(mqtt_at(COMMON)).subscribe("light", qos=0)
    for box in site.others(holder):
        box.kill()  # its keepalived goes on
    site.keepalived[holder].wait_priority(SERVES)
    assert "not ready" in holder.run_to_end("--ready").stderr
    switch = Device("switch").connect(mqtt_at(COMMON))
    switch.publish("light", "on", qos=0)
    assert lamp.next().payload == b"on"
    site.holder([holder])
    lamp.disconnect()
    switch.disconnect()


def test_address_outlives_a_power_cut_a_partition_and_the_majority(site):
    with Sensor(COMMON, MQTT_PORT) as sensor:
        sensor.report(3)
        wait_healthy(site.mesh)
        switch_holder_off_and_on(site, sensor)

        wait_healthy(site.mesh)
        isolated = site.holder(site.boxes)
        paths = [path for other in site.others(isolated) for path in ((isolated, other), (other, isolated))]
        with site.net.losing_packets(*paths):
            sensor.report(3)
            holder = site.holder(site.others(isolated))
            assert set(sensor.acknowledged) <= {value for _, value in stored(holder)}
    lose_majority(site, holder)
