"""Debian's tinyproxy on loopback."""

import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness import wait_until
from harness.mosquitto import listens
from harness.node import free_base_port


class Tinyproxy:
    """Runs within a `with` block, and tunnels only to `port` and `more_ports`. `login` is a user and a password."""

    def __init__(self, folder: Path, port: int, login: tuple[str, ...] = (), more_ports: Sequence[int] = ()) -> None:
        self.address = f"127.0.0.1:{free_base_port()}"
        self.url = f"http://{self.address}"
        self.port, self.login, self._more_ports = port, login, more_ports
        self._settings, self._log = folder / "tinyproxy.conf", folder / "tinyproxy.log"

    def __enter__(self) -> Tinyproxy:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> Tinyproxy:
        host, port = self.address.split(":")
        lines = [f"Listen {host}", f"Port {port}", f"ConnectPort {self.port}", "Timeout 600", "MaxClients 100"]
        lines += [f"ConnectPort {each}" for each in self._more_ports]
        lines += [f"BasicAuth {' '.join(self.login)}"] if self.login else []
        self._settings.write_text("\n".join([*lines, "LogLevel Connect", ""]))
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(["tinyproxy", "-d", "-c", self._settings], stdout=log, stderr=log)
        try:
            wait_until(lambda: self._process.poll() is not None or listens(self.address), "tinyproxy listens")
            assert self._process.poll() is None, self.log()
        except BaseException:
            self.kill()
            raise
        return self

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def log(self) -> str:
        return self._log.read_text()
