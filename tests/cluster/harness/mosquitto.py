"""Mosquitto's password file, and its broker."""

import base64
import hashlib
import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

from .node import free_base_port, wait_until

BROKER = Path("/usr/sbin/mosquitto")


def password_line(user: str, password: str, iterations: int = 101) -> str:
    """With 0 iterations, in the format of Mosquitto 1."""
    salt = os.urandom(12)
    if iterations:
        kind, digest = f"7${iterations}", hashlib.pbkdf2_hmac("sha512", password.encode(), salt, iterations)
    else:
        kind, digest = "6", hashlib.sha512(password.encode() + salt).digest()
    return f"{user}:${kind}${base64.b64encode(salt).decode()}${base64.b64encode(digest).decode()}\n"


@contextmanager
def running_broker(folder: Path, passwords: Path, acl: Path) -> Iterator[SimpleNamespace]:
    """The result stands in for a node in the MQTT clients of the tests."""
    port, settings = free_base_port(), folder / "mosquitto.conf"
    settings.write_text(f"user root\nlistener {port} 127.0.0.1\npassword_file {passwords}\nacl_file {acl}\n")

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen([BROKER, "-c", settings], stderr=subprocess.DEVNULL) as broker:
        try:
            wait_until(listens, "Mosquitto listens")
            yield SimpleNamespace(options=["--mqtt-listen", f"127.0.0.1:{port}"])
        finally:
            broker.kill()
