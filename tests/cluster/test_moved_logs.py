"""What a move leaves in the journals of real nodes."""

from harness import Client, Mesh, Sedge, wait_until
from scaling import replicas_of, wait_healthy
from test_mostly_dead_segments import journal_mb

RECORDS = [b"%04d" % number * 250_000 for number in range(80)]
IDLE_JOURNAL_MB = 4 * 10 + 15  # see test_mostly_dead_segments.py


def test_the_old_replica_frees_its_disk_and_can_get_the_partition_back(new_node):
    mesh = Mesh(new_node, 2, ["--move-rate", "0"], segment_bytes="8MB").start()
    old, new = mesh.nodes
    sedge = Sedge(old, new)
    sedge.run("topic", "create", "t", "-r", "1")
    assert replicas_of(sedge, "t") == [["n1"]]
    with Client(old) as client:
        for value in RECORDS:
            client.produce("t", value)
    assert journal_mb(old) > len(RECORDS)

    sedge.run("partition", "move", "t", 0, "--to", "n2")
    wait_until(lambda: old.metric("sedge_replicas_dropped_total") == 1, "the old replica to be dropped")
    old.kill()
    old.start()
    wait_healthy(sedge)
    wait_until(lambda: journal_mb(old) < IDLE_JOURNAL_MB, "the old replica's files to go")

    sedge.run("partition", "move", "t", 0, "--to", "n1")
    wait_until(lambda: journal_mb(new) < IDLE_JOURNAL_MB, "the other node's files to go")
    old.kill()
    old.start()
    assert sedge.run("consume", "t", "-e", "-f", "%v").stdout == b"".join(RECORDS)


def test_all_partitions_of_a_wide_topic_move_at_once(new_node):
    mesh = Mesh(new_node, 3).start()
    sedge = Sedge(*mesh.nodes)
    lines = [f"{number}:{number}" for number in range(1000)]
    sedge.run("topic", "create", "t", "-p", "200", "-r", "1")
    sedge.run("produce", "t", "-K", ":", stdin="\n".join(lines).encode())
    sedge.run("topic", "alter", "t", "replicas=2")
    sedge.run("node", "drain", "n1")
    wait_until(lambda: all(sorted(each or []) == ["n2", "n3"] for each in replicas_of(sedge, "t")), "all replicas")
    assert sorted(map(int, sedge.lines("consume", "t", "-e"))) == list(range(1000))
    wait_healthy(sedge)
