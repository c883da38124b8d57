"""The tutorial, word for word, on Debian systems with systemd and sshd, in network namespaces without DNS."""

import json
import shutil
import time

import pytest
from debian_root import PROJECT, run, wait_until

from harness import Net
from harness.examples import commands_of, keeps_promise, promised_lines, shell_blocks
from harness.net import ip
from harness.sensor import Sensor

MACHINES = {"laptop": 100, "box1": 1, "box2": 2, "box3": 3, "hub": 9}
USER = {"user": 1000, "variables": {"HOME": "/home/operator1"}}
BOXES = ("box1", "box2", "box3")
COMMON = "10.0.0.10"
ADMIN = "sedge/bin/sedge --profile oslo"
END = "end of the example"


@pytest.fixture(scope="module")
def empty_box(new_root):
    box = new_root("empty")
    box.start(with_systemd=False)
    box.sh("apt-get update; useradd --create-home --uid 1000 --password '*' operator1")
    box.install("systemd openssh-server sudo curl mosquitto-clients")
    box.write("/etc/environment", "SEDGE_DATA_IN_MEMORY=true\n")  # the test's systems live in memory
    box.write("/etc/sudoers.d/operator1", "Defaults env_file=/etc/environment\noperator1 ALL=(ALL) NOPASSWD: ALL\n")
    box.write("/etc/ssh/ssh_config.d/tests.conf", "StrictHostKeyChecking accept-new\n")
    box.sh(
        "cd; mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/*.pub .ssh/authorized_keys", **USER
    )
    box.stop()
    run("rm", "-f", *(box.file(f"/etc/{name}") for name in ("resolv.conf", "hostname", "hosts", "machine-id")))
    return box


@pytest.fixture
def net():
    made = Net(len(MACHINES) - 1)
    yield made
    made.clean_up()


@pytest.fixture
def machines(empty_box, net):
    started = {}
    try:
        for place, (name, number) in enumerate(MACHINES.items()):
            ip("-n", net.space(place), "address", "flush", "dev", "eth0")
            ip("-n", net.space(place), "address", "add", f"10.0.0.{number}/24", "dev", "eth0")
            machine = started[name] = empty_box.clone(name)
            machine.write("/etc/hostname", name + "\n")
            machine.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
            machine.write("/etc/machine-id", f"{number:032x}\n")
            machine.start(with_systemd=name != "laptop", network=net.space(place))
        yield started
        for name in list(started)[1:]:
            print(started[name].sh("journalctl --no-pager --lines=40 --unit=sedged --unit=keepalived"))
    finally:
        for machine in started.values():
            machine.stop()


def holders(machines):
    return [name for name in BOXES if f" {COMMON}/" in machines[name].sh("ip -brief address")]


def check_power_cut(machines, net):
    """The box with the common address loses power while a device is connected to it."""
    laptop, [name] = machines["laptop"], holders(machines)
    box, place = machines[name], list(MACHINES).index(name)
    ca = laptop.file("/home/operator1/oslo/tls/ca.pem")
    with Sensor(COMMON, 8883, ca=ca, login=("boiler", "boiler-password"), topic="plant/boiler") as sensor:
        sensor.report(3)
        began = time.monotonic()
        net.cut(place)  # first, so that the box closes no connection
        box.stop()
        try:
            sensor.report(1)
            pause_s = time.monotonic() - began
            sensor.report(2)
            acknowledged = set(sensor.acknowledged)
            stored = laptop.sh(f"cd; {ADMIN} --json consume readings -e 2>/dev/null", **USER).splitlines()
        finally:
            net.heal(place)
            ip("-n", net.space(place), "address", "flush", "to", COMMON)
            box.start(with_systemd=True, network=net.space(place))
    print(f"the first acknowledgement came {pause_s:.1f} s after the power cut of {name}")
    assert acknowledged <= {json.loads(line)["value"] for line in stored}
    assert pause_s < 10
    wait_until(lambda: "to 200" in box.sh("journalctl --boot --unit=keepalived"), "the box has its full priority")
    laptop.sh(f"cd; {ADMIN} cluster wait", **USER)
    assert len(holders(machines)) == 1 and name not in holders(machines)


def test_tutorial(machines, net, tarball):
    laptop, blocks = machines["laptop"], shell_blocks(PROJECT / "docs/guide/devices.md")
    shutil.copy(tarball, laptop.file("/home/operator1"))
    commands = [command for block in blocks for command in commands_of(block)]
    screens = laptop.sh("cd\n" + f"echo {END}\n".join(commands), **USER).split(END + "\n")
    print(*screens)
    assert len(promised_lines("".join(blocks))) >= 7
    for command, screen in zip(commands, screens, strict=True):
        assert keeps_promise(command, screen), command + screen
    assert "oslo" in screens[commands.index("sedge --profile hub site list\n")]
    wait_until(lambda: len(holders(machines)) == 1, "one box has the common address")
    check_power_cut(machines, net)
