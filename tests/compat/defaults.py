"""What format 5 stores: which settings are automatic, and a loss beside one that is acknowledged."""

from harness import Sedge
from link_support import numbered
from link_support import write as write_values
from loss_support import wait_for_loss

SAMPLE_NAME = "node-with-losses.tar.xz"


def write(node):
    """Ends the node."""
    sedge = Sedge(node)
    sedge.run("topic", "create", "chosen", "--replicas", "1", "-c", "retention=36500d")
    for topic in ("chosen", "automatic"):
        write_values(node, topic, numbered(0, 5))
        sedge.run("loss", "ack", "--all")
        sedge.run("group", "seek", "late", "--topic", topic, "--to", "start")
        sedge.run("topic", "purge", topic)
        wait_for_loss(node, "group_gap")
    node.kill()
