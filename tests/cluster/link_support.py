"""Two meshes, a site and a hub, and the links between them."""

import os
from collections.abc import Callable
from typing import Any

from harness import Client, Keys, Node, RequestFailed, Sedge, wait_until
from harness.users import add_user

Json = Any
LINK_USER = "site"


def remote_options(keys: Keys | None) -> list[str]:
    if keys is None:
        return []
    return ["--remote-mesh-key", str(keys.mesh.public_file), "--remote-identity", str(keys.identity.secret_file)]


def add_link_user(*hub: Node) -> Keys:
    return add_user(hub, LINK_USER, [("manage", "topic", "*")])


def create_link(site: Node, name: str, hub: Node, *options: str, via: str | None = None) -> None:
    """As the hub's LINK_USER, who must exist if the hub has keys."""
    keys = hub.keys and hub.keys.as_user(LINK_USER)
    Sedge(site).run(
        "link", "create", name, "--remote", via or hub.address, *remote_options(keys), "--no-wait", *options
    )


def wait_for_link(site: Node, name: str, condition: Callable[[Json], object], what: str) -> Json:
    """Returns what `link describe` shows once the condition holds."""
    shown = None

    def holds() -> bool:
        nonlocal shown
        shown = Sedge(site).json("link", "describe", name)
        return bool(condition(shown))

    try:
        wait_until(holds, f"link {name}: {what}")
    except AssertionError as failure:
        raise AssertionError(f"{failure}; it shows {shown}") from None
    return shown


def wait_caught_up(site: Node, name: str) -> Json:
    return wait_for_link(site, name, lambda link: link["state"] == "caught_up" and link["topics"], "it has caught up")


def wait_stalled(site: Node, name: str, reason: str) -> Json:
    return wait_for_link(site, name, lambda link: link["stall"] and link["stall"]["reason"] == reason, reason)


def stored_count(client: Client, topic: str) -> int:
    """The committed offsets of all partitions; 0 while the topic is not there."""
    try:
        partitions = client.request("describe_topic", topic=topic).fields["topic"]["partitions"]
    except RequestFailed:
        return 0
    return sum(each["high_watermark"] for each in partitions)


def wait_stored(node: Node, topic: str, count: int) -> None:
    with Client(node) as client:
        wait_until(lambda: stored_count(client, topic) >= count, f"{count} records in {topic} at {node.data.name}")


def values_of(node: Node, topic: str) -> list[bytes]:
    """Of partition 0; none while a link has yet to create the topic."""
    done = Sedge(node).run("consume", topic, "-p", "0", "-e", ok=False)
    assert done.returncode == 0 or b"[unknown_topic" in done.stderr, done.stderr.decode()
    return done.stdout.split(b"\n")[:-1]


def numbered(first: int, end: int, random_bytes: int = 0) -> list[bytes]:
    """Values without a line break, whose random part is incompressible."""
    return [b"%d " % number + os.urandom(random_bytes).replace(b"\n", b".") for number in range(first, end)]


def write(node: Node, topic: str, values: list[bytes]) -> list[bytes]:
    """To partition 0. Creates the topic if it is missing."""
    sedge = Sedge(node)
    sedge.run("topic", "create", topic, "--if-not-exists")
    sedge.run("produce", topic, "-p", "0", stdin=b"\n".join(values) + b"\n")
    return values


def expect(node: Node, topic: str, values: list[bytes]) -> None:
    """Waits for so many records, and checks that they are these."""
    wait_stored(node, topic, len(values))
    assert values_of(node, topic) == values
