"""What format 3 stores so that links and MQTT sessions outlive an operator's changes.

That is the mesh's rules, seams, a session's delta, `restored_from`, a cursor's history, and how far a link has sent.
"""

from pathlib import Path
from typing import Any

import msgpack

from gateways import FOR_EVER_S
from harness import Client, Node, Sedge
from harness.node import PATIENCE_S
from link_support import create_link, wait_caught_up, wait_stored
from link_support import write as write_lines
from mqtt_support import Device

SAMPLE_NAME = "node-with-histories.tar.xz"
MESSAGES = [(f"plant/{number % 4}", b"%d" % number) for number in range(24)]


def write_mqtt(node: Node) -> None:
    panel = Device("panel", expiry_s=FOR_EVER_S).connect(node)
    for number in range(30):  # a state this large is followed by deltas
        panel.subscribe(f"unused/{number}/{'x' * 100}")
    panel.subscribe("late")
    sedge = Sedge(node)
    absent = Device("absent", expiry_s=FOR_EVER_S).connect(node).subscribe("plant/#")
    absent.disconnect()
    changes = [
        ("mqtt", "rule", "add", "plant/#", "plant"),
        ("topic", "alter", "plant", "partitions=3"),
        ("topic", "list"),
    ]
    sensor = Device().connect(node)
    for step, change in enumerate(changes):
        for topic, payload in MESSAGES[step * 8 : step * 8 + 8]:
            sensor.publish(topic, payload)
        sedge.run(*change)
    sensor.disconnect()
    panel.disconnect()


def write(node: Node, far: Node, folder: Path) -> None:
    write_lines(far, "restored", [b"restored"])
    Sedge(far).run("backup", folder / "backup")
    Sedge(node).run("restore", folder / "backup")
    write_mqtt(node)
    create_link(node, "pull", far, "--pull", "readings")
    for count in (1, 2):  # each start of the far node begins an epoch
        write_lines(far.restart(), "readings", [b"%d" % count])
        wait_stored(node, "readings", count)
    Sedge(node).run("topic", "create", "pushed", "-p", "2")
    Sedge(node).run("produce", "pushed", "-p", "1", stdin=b"sent")
    create_link(node, "push", far, "--push", "pushed", "--keep-until-sent")
    wait_caught_up(node, "push")
    far.kill()
    write_lines(node, "pushed", [b"unsent"])


def ask(node: Node, api: str, **fields: object) -> dict[str, Any]:
    """In protocol version 2."""
    with Client(node) as client:
        client.socket.send(msgpack.packb([2, api, 0, fields]))
        assert client.socket.poll(PATIENCE_S * 1000)
        _, _, error, response = msgpack.unpackb(client.socket.recv())
    assert error == "ok", response
    return response


def read(node: Node) -> dict[str, Any]:
    sedge = Sedge(node)
    (cursor,) = ask(node, "origin_cursors", topic="readings", partition=0)["origins"]
    tag = int.from_bytes(cursor["topic_id"][:8], "big")
    (history,) = ask(node, "origin_history", topic="readings", partition=0, sources=[tag])["cursors"]
    return {
        "rules": sedge.json("mqtt", "rule", "list")["rules"],
        "clients": sedge.json("mqtt", "client", "list")["clients"],
        "restored_from": ask(node, "describe_topic", topic="restored", operation="read")["topic"]["config"][
            "restored_from"
        ],
        "past": history["past"],
    }
