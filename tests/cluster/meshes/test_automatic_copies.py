"""Topics follow their mesh with their replicas and their min_insync, unless those are chosen."""

from harness import Mesh, Sedge, wait_until
from link_support import numbered, values_of, write


def copies_of(node, topic):
    """The fewest replicas in sync of any partition, and min_insync."""
    shown = Sedge(node).json("topic", "describe", topic)
    return min(len(each["isr"]) for each in shown["partitions"]), shown["config"]["min_insync"]


def wait_for_copies(node, topic, wanted):
    Sedge(node).run("cluster", "wait")
    wait_until(lambda: copies_of(node, topic) == wanted, f"{topic} has {wanted}")


def test_a_topic_follows_its_mesh_as_that_grows_and_shrinks(new_node):
    mesh = Mesh(new_node, 3)
    first, second, third = mesh.nodes
    sedge = Sedge(first.start())
    sedge.run("topic", "create", "t", "-p", "2")
    sedge.run("topic", "create", "pinned", "--replicas", "1")
    values = write(first, "t", numbered(0, 100))
    first.restart()
    second.start()
    wait_for_copies(first, "t", (2, "1"))
    third.start()
    wait_for_copies(first, "t", (3, "2"))
    assert copies_of(first, "pinned") == (1, "1")
    sedge.run("topic", "create", "new")
    assert copies_of(first, "new") == (3, "2")

    sedge.run("node", "drain", "n3")
    wait_for_copies(first, "t", (2, "1"))
    sedge.run("topic", "alter", "pinned", "replicas=auto")
    wait_for_copies(first, "pinned", (2, "1"))
    assert values_of(second, "t") == values


def test_a_topic_that_is_created_while_a_node_is_down_gets_its_third_copy(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.wait_for_feature_level()
    first, _, third = mesh.nodes
    third.stop()
    values = write(first, "t", numbered(0, 10))
    third.start()
    wait_for_copies(first, "t", (3, "2"))
    assert values_of(third, "t") == values


def test_a_small_node_gets_no_copy_that_would_fill_it(new_node):
    first, small = Mesh(new_node, 2, segment_bytes="8MB").nodes
    sedge = Sedge(first.start())
    write(first, "large", numbered(0, 2_000, 10_000))
    write(first, "small", numbered(0, 1))
    small.options += ["--max-disk", "40MB"]
    small.start()
    assert "large" in wait_until(lambda: sedge.advice("no_space_for_copies"), "health says why")
    wait_for_copies(first, "small", (2, "1"))
    assert copies_of(first, "large") == (1, "1")
    sedge.run("topic", "alter", "large", "replicas=1")
    wait_until(lambda: sedge.advice("no_space_for_copies") is None, "the problem ends")
