"""Sites that `sedge init` has made, on loopback addresses of their own."""

import itertools
import os
import subprocess
from pathlib import Path
from typing import Any

from .node import BIN, PATIENCE_S, Node
from .sedge import Sedge

_HOSTS = (f"127.{64 + os.getpid() % 128}.{os.getpid() // 128 % 256}.{number}" for number in itertools.count(1))


class ProfileSite(Sedge):
    """Its commands have `--profile`."""

    def __init__(self, new_node: Any, folder: Path, boxes: int = 1) -> None:
        super().__init__()
        self.folder, self.name, self._new_node = folder, folder.name, new_node
        self.boxes: dict[str, Node] = {}
        self._disks = itertools.count()
        self.grow(boxes)

    def command(self, *words: object) -> list[str]:
        return [str(BIN / "sedge"), "--profile", str(self.folder), "--timeout", self.timeout, *map(str, words)]

    def grow(self, count: int) -> None:
        hosts = list(itertools.islice(_HOSTS, count))
        self.run("init", self.folder, "--box", *hosts)
        for node in [self.new_box(host) for host in hosts]:
            node.wait_ready()
        self.run("cluster", "wait")

    def new_box(self, host: str) -> Node:
        """Starts a node with an empty disk."""
        options = ["--config", str(self.folder / "boxes" / host / "sedge.toml"), "--mqtt-listen", f"{host}:8883"]
        node = self._new_node(f"{self.name}-{next(self._disks)}", options=[*options, "--segment-bytes", "16MB"])
        node.address = f"{host}:7701"
        self.boxes[host] = node
        return node.spawn()

    def add_site(self, site: ProfileSite, *options: str, ok: bool = True) -> Any:
        filters = ["--up", "plant/#", "--down", "cmd/#"]
        return self.run("site", "add", site.name, *filters, "--out", site.folder / "ticket", *options, ok=ok)

    def mqtt_command(self, program: str, user: str, *words: str) -> list[str]:
        """As a device whose password is its name."""
        host = next(host for host, node in self.boxes.items() if node.running())
        login = ["--cafile", str(self.folder / "tls/ca.pem"), "-i", user, "-u", user, "-P", user]
        return [f"mosquitto_{program}", "-h", host, "-p", "8883", "-q", "1", *login, *words]

    def mqtt(self, program: str, user: str, *words: str, stdin: str = "") -> list[str]:
        command = self.mqtt_command(program, user, *words)
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()


def write_site_file(folder: Path, more: str = "") -> Path:
    """With the devices `boiler` and `pump`."""
    (folder / "passwords").write_text("boiler:boiler\npump:pump\n")
    (folder / "site.toml").write_text(
        f'password_file = "passwords"\n[topics.readings]\n{more}\n[rules]\n"plant/#" = "readings"\n'
        '[users."*"]\nallow = ["write:*:plant/{user}/#", "read:sites.down:cmd/{user}/#"]\n'
        '[links.hub]\nkeep_alive = "5s"\n'
    )
    return folder / "site.toml"
