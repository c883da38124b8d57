"""Benchmark: how long MQTT devices, each a user with a password, need to log in all at once.

SEDGE_BIN=build/bin python3 tests/cluster/login_storm.py [DEVICES]
"""

import hashlib
import hmac
import os
import resource
import sys
import tempfile
import time
from pathlib import Path

import mqtt_wire as wire
from harness import Client, Keys, Nodes
from mqtt_support import with_mqtt
from mqtt_wire import Wire

PASSWORD = "correct horse"
ITERATIONS = 16_384


def verifier():
    """All users share it. The node still hashes for each of them."""
    salt = os.urandom(16)
    salted = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), salt, ITERATIONS)
    client_key, server_key = (hmac.digest(salted, text, "sha256") for text in (b"Client Key", b"Server Key"))
    keys = {"stored_key": hashlib.sha256(client_key).digest(), "server_key": server_key}
    return {"mechanism": "SCRAM-SHA-256", "iterations": ITERATIONS, "salt": salt, **keys}


def storm(node, users):
    """Each device tries again until it is in. Returns the seconds for all, and the number of further tries."""
    began, retries, connected = time.monotonic(), -len(users), []
    while users:
        retries += len(users)
        devices = {user: Wire(node).send(wire.connect(user, login=(user, PASSWORD))) for user in users}
        users = [user for user, device in devices.items() if not is_admitted(device)]
        connected += devices.values()
    seconds = time.monotonic() - began
    for device in connected:
        device.socket.close()
    return seconds, retries


def is_admitted(device):
    try:
        if device.connack() == 0:
            return True
    except AssertionError, OSError:
        pass
    device.socket.close()
    return False


def main():
    users = [f"device{number}" for number in range(int(sys.argv[1]) if sys.argv[1:] else 10_000)]
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    began = time.monotonic()
    password = [verifier() for _ in range(100)][:1]
    hashing_s = (time.monotonic() - began) / 100 * len(users) / len(os.sched_getaffinity(0))
    print(f"hashing alone, on all processors: {hashing_s:.1f} s")
    with tempfile.TemporaryDirectory() as folder:
        nodes = Nodes(Path(folder), Keys(Path(folder) / "keys"))
        try:
            node = with_mqtt(nodes.make(options=["--segment-bytes", "64MB"])).start()
            with Client(node) as admin:
                for user in users:
                    admin.request("add_user", user=user, password=password)
            node.restart()
            for occasion in ("after a restart", "after a cut"):
                seconds, retries = storm(node, users)
                print(f"{len(users)} devices {occasion}: {seconds:.1f} s, with {retries} further tries")
        finally:
            nodes.clean_up(show_logs=False)


if __name__ == "__main__":
    main()
