"""The tutorial, word for word, on Debian systems with systemd and sshd, in network namespaces without DNS."""

import shutil

import pytest
from debian_root import PROJECT, run

from harness import Net
from harness.examples import commands_of, keeps_promise, promised_lines, shell_blocks
from harness.net import ip

MACHINES = {"laptop": 100, "box1": 1, "box2": 2, "box3": 3, "hub": 9}
USER = {"user": 1000, "variables": {"HOME": "/home/operator1"}}
END = "end of the example"


@pytest.fixture(scope="module")
def empty_box(new_root):
    box = new_root("empty")
    box.start(with_systemd=False)
    box.sh("apt-get update; useradd --create-home --uid 1000 --password '*' operator1")
    box.install("systemd openssh-server sudo curl mosquitto-clients")
    box.write("/etc/sudoers.d/operator1", "operator1 ALL=(ALL) NOPASSWD: ALL\n")
    box.write("/etc/ssh/ssh_config.d/tests.conf", "StrictHostKeyChecking accept-new\n")
    box.sh(
        "cd; mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/*.pub .ssh/authorized_keys", **USER
    )
    box.stop()
    run("rm", "-f", *(box.file(f"/etc/{name}") for name in ("resolv.conf", "hostname", "hosts", "machine-id")))
    return box


@pytest.fixture
def machines(empty_box):
    net, started = Net(len(MACHINES) - 1), {}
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
            print(started[name].sh("journalctl --no-pager --lines=40 --unit=sedged"))
    finally:
        for machine in started.values():
            machine.stop()
        net.clean_up()


def test_tutorial(machines, tarball):
    laptop, blocks = machines["laptop"], shell_blocks(PROJECT / "docs/guide/tutorial.md")
    shutil.copy(tarball, laptop.file("/home/operator1"))
    commands = [command for block in blocks for command in commands_of(block)]
    screens = laptop.sh("cd\n" + f"echo {END}\n".join(commands), **USER).split(END + "\n")
    print(*screens)
    assert len(promised_lines("".join(blocks))) >= 6
    for command, screen in zip(commands, screens, strict=True):
        assert keeps_promise(command, screen), command + screen
    assert "".join(screens).count("159 F") == 1
