"""Mosquitto's password file, and its broker."""

import base64
import hashlib
import os
import signal
import socket
import subprocess
from collections.abc import Sequence
from pathlib import Path

from .node import PATIENCE_S, free_base_port, wait_until

BROKER = Path("/usr/sbin/mosquitto")


def password_line(user: str, password: str, iterations: int = 101) -> str:
    """With 0 iterations, in the format of Mosquitto 1."""
    salt = os.urandom(12)
    if iterations:
        kind, digest = f"7${iterations}", hashlib.pbkdf2_hmac("sha512", password.encode(), salt, iterations)
    else:
        kind, digest = "6", hashlib.sha512(password.encode() + salt).digest()
    return f"{user}:${kind}${base64.b64encode(salt).decode()}${base64.b64encode(digest).decode()}\n"


def listens(address: str) -> bool:
    host, port = address.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


class Mosquitto:
    """Runs within a `with` block, and stands in for a node in the MQTT clients of the tests.

    `settings` are lines of its configuration. It acknowledges a message before it stores it: only stop() and save() put
    its sessions and messages on the disk.
    """

    def __init__(self, folder: Path, *settings: str) -> None:
        folder.mkdir(exist_ok=True)
        self.folder, self.settings = folder, list(settings)
        self.address = f"127.0.0.1:{free_base_port()}"
        self.prefix: Sequence[str] = ()  # how to run it elsewhere
        self.log_path = folder / "mosquitto.log"

    @property
    def options(self) -> list[str]:
        return ["--mqtt-listen", self.address]

    def __enter__(self) -> Mosquitto:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> Mosquitto:
        host, port = self.address.split(":")
        usual = ["user root", "persistence true", f"persistence_location {self.folder}/", f"listener {port} {host}"]
        path = self.folder / "mosquitto.conf"
        path.write_text("\n".join([*usual, *self.settings, ""]))
        with self.log_path.open("ab") as log:
            self.process = subprocess.Popen([*self.prefix, BROKER, "-c", path], stdout=log, stderr=log)
        try:
            wait_until(lambda: self.process.poll() is not None or listens(self.address), "Mosquitto listens")
            assert self.process.poll() is None, self.log_path.read_text()
        except BaseException:
            self.kill()
            raise
        return self

    def save(self) -> None:
        database = self.folder / "mosquitto.db"
        database.unlink(missing_ok=True)
        self.process.send_signal(signal.SIGUSR1)
        wait_until(database.exists, "Mosquitto has saved its state")  # it renames a complete file

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE_S)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def running_broker(folder: Path, passwords: Path, acl: Path) -> Mosquitto:
    return Mosquitto(folder, f"password_file {passwords}", f"acl_file {acl}")
