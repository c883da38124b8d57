"""What format 3 stores for a fleet.

That is permissions by key, imported passwords, revocations, invitations, the settings of last values, and links to
Kafka and MQTT with their sealed passwords.
"""

import json
from pathlib import Path
from typing import Any

from gateways import fixed_keys
from harness import Node, Sedge
from harness.mosquitto import password_line
from samples import WRITER_HOSTS, WRITER_PORT

SAMPLE_NAME = "node-with-fleet.tar.xz"
PASSWORD = "correct horse"
KEYS = [f"k{number}" for number in range(8)]
FAR_ADDRESSES = {kind: f"{WRITER_HOSTS['n2']}:{WRITER_PORT + at}" for kind, at in (("kafka", 10), ("mqtt", 11))}


def secured(node: Node, folder: Path) -> Node:
    node.keys = fixed_keys(folder / "fleet-keys", 10)
    return node


def write_last_values(sedge: Sedge) -> None:
    sedge.run("topic", "create", "settings", "-c", "cleanup=compact", "-c", "stamp_writer=true")
    for value, timestamp_ms, change in (("old", 2000, "partitions=3"), ("new", 1000, "partitions_fixed=true")):
        lines = "".join(json.dumps({"key": key, "value": value, "timestamp_ms": timestamp_ms}) + "\n" for key in KEYS)
        sedge.run("produce", "settings", "--input", "json", stdin=lines.encode())
        sedge.run("topic", "alter", "settings", change)
    sedge.run("topic", "create", "shared", "-c", "cleanup=compact", "-c", "linked_both_ways=true")
    sedge.run("topic", "alter", "shared", "partitions=2")
    sedge.run("topic", "alter", "shared", "grown_from=unknown")


def write(node: Node, folder: Path) -> str:
    """Returns the text of the invitation's file."""
    sedge = Sedge(node)
    write_last_values(sedge)
    passwords = password_line("k1", PASSWORD) + password_line("stolen", PASSWORD)
    sedge.run("user", "import", "--mosquitto-passwords", "-", stdin=passwords.encode())
    sedge.run("user", "revoke", "stolen")
    sedge.run("acl", "allow", "*", "read", "--topic", "settings", "--key", "{user}")
    sedge.run("topic", "create", "readings")
    sedge.run("produce", "readings", "-k", "boiler", stdin=b"71.5\n")
    for kind, address in FAR_ADDRESSES.items():
        remote = ["--remote", f"{kind}://{address}", "--remote-user", "site", "--remote-password-file", "-"]
        sedge.run("link", "create", kind, *remote, "--push", "readings", "--paused", stdin=PASSWORD.encode())
    file = folder / "sites.invitation"  # ten years are the most; the sample must then be written again
    sedge.run("invite", "create", "sites", "--expires", "3650d", "--allow", "manage:{user}.*", "--out", file)
    return file.read_text()


def read(node: Node) -> dict[str, Any]:
    sedge = Sedge(node)
    return {
        "settings": {topic: sedge.json("topic", "describe", topic)["config"] for topic in ("settings", "shared")},
        "last values": [json.loads(line) for line in sedge.lines("kv", "list", "settings", "--json")],
        **{noun: sedge.json(noun, "list") for noun in ("user", "acl", "invite")},
    }
