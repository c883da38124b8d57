"""Idle partitions send nothing, and work at once when they are written to again."""

import time

from harness import Mesh, Sedge, wait_until

PARTITIONS = 300
WINDOW_S = 1.5  # longer than the interval of any heartbeat
# One round of heartbeats for each partition would take at least 40 bytes for each of its two followers.
MOST_BYTES_IN_WINDOW = PARTITIONS * 2 * 40


def wait_quiet(mesh):
    def sent():
        return sum(node.metric("sedge_peer_bytes_sent_total") for node in mesh.running())

    def is_quiet_for_a_window():
        before, until = sent(), time.monotonic() + WINDOW_S
        wait_until(lambda: time.monotonic() >= until or sent() - before > MOST_BYTES_IN_WINDOW, "the window ends")
        return sent() - before <= MOST_BYTES_IN_WINDOW

    wait_until(is_quiet_for_a_window, "the mesh goes quiet")


def test_idle_partitions_go_quiet_and_still_fail_over(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=PARTITIONS, min_insync="2")
    wait_quiet(mesh)
    Sedge(*mesh.nodes).run("produce", "t", "-p", "0", stdin=b"first\n")
    wait_quiet(mesh)
    mesh.leader("t").kill()
    Sedge(*mesh.running()).run("produce", "t", "-p", "0", stdin=b"second\n")
    assert Sedge(*mesh.running()).run("consume", "t", "-p", "0", "-e").stdout == b"first\nsecond\n"
    wait_quiet(mesh)
