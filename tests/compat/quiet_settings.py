"""What format 4 stores for a quiet site: `linger`, a link with rounds, and a segment whose small values were joined."""

from harness import Client, Sedge
from harness.lmdb_tools import wait_rewritten

SAMPLE_NAME = "node-of-quiet-site.tar.xz"
VALUES = [b"%d" % number for number in range(200)]


def write(node):
    """Ends the node."""
    with Client(node) as client:
        client.create_topic("t")
        for value in VALUES:
            client.produce("t", value)
    node.kill()
    wait_rewritten(node.start())
    sedge = Sedge(node)
    sedge.run("topic", "alter", "t", "linger=1s")
    sedge.run("link", "create", "hub", "--remote", "127.0.0.1:1", "--push", "t", "--every", "5m", "--no-wait")
    for verb in ("resume", "pause"):
        sedge.run("link", verb, "hub")
    node.kill()
