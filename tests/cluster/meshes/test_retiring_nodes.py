"""Nodes are drained, removed, and replaced without an operator."""

from harness import Mesh, Sedge, wait_until
from scaling import replicas_of, wait_healthy

VALUES = [str(number) for number in range(100)]


def create_filled(sedge, topic, *options):
    sedge.run("topic", "create", topic, *options)
    sedge.run("produce", topic, "-K", ":", stdin="".join(f"{value}:{value}\n" for value in VALUES).encode())


def holders(sedge, topic):
    """None while a partition moves or lacks a copy."""
    replicas = replicas_of(sedge, topic)
    return {name for each in replicas for name in each} if all(replicas) else None


def test_the_last_node_stays(node):
    sedge = Sedge(node)
    create_filled(sedge, "t")
    name = sedge.json("cluster", "info")["nodes"][0]["node"]
    for words in (["drain"], ["remove"], ["remove", "--accept-loss"]):
        assert sedge.run("node", *words, name, ok=False).returncode == 1
    assert sedge.lines("consume", "t", "-e") == VALUES


def test_a_node_is_drained_and_filled_again(new_node):
    sedge = Sedge(*Mesh(new_node, 3).start().nodes)
    create_filled(sedge, "t", "-p", 6, "-r", 2)
    assert sedge.json("node", "drain", "n3", "--dry-run")["count"] == 4
    assert holders(sedge, "t") == {"n1", "n2", "n3"}

    assert sedge.lines("node", "drain", "n3")[-1] == "node n3 is drained"
    assert sedge.lines("cluster", "info")[-1].endswith("drained")
    sedge.run("topic", "create", "new", "-p", 3, "-r", 2)  # a fixed number, or it gains copies during the rebalance
    assert holders(sedge, "t") == holders(sedge, "new") == {"n1", "n2"}

    sedge.run("node", "drain", "n3", "--undo")
    assert sedge.json("cluster", "rebalance")["done"]
    assert holders(sedge, "t") == {"n1", "n2", "n3"}
    assert sedge.lines("cluster", "rebalance", "--dry-run") == ["no further move would improve the balance"]
    assert sorted(sedge.lines("consume", "t", "-e")) == sorted(VALUES)


def test_removing_a_dead_node_turns_health_green(new_node):
    mesh = Mesh(new_node, 4).start()
    sedge = Sedge(*mesh.nodes[1:])
    create_filled(sedge, "t", "-p", 4, "-r", 3)
    create_filled(sedge, "single")
    sedge.run("partition", "move", "single", 0, "--to", "n1")
    mesh.nodes[0].kill()
    for node in mesh.running():
        wait_until(lambda: any(each["state"] == "dead" for each in mesh.info(node)), "the node's death")  # noqa: B023
    assert not sedge.health()["healthy"]

    refusal = sedge.run("node", "remove", "n1", ok=False).stderr.decode()
    assert "single/0" in refusal and "--accept-loss" in refusal
    assert sedge.lines("node", "remove", "n1", "--accept-loss")[-1] == "node n1 is removed"
    wait_healthy(sedge)
    assert holders(sedge, "t") == {"n2", "n3", "n4"}
    assert sorted(sedge.lines("consume", "t", "-e")) == sorted(VALUES)
    sedge.run("produce", "single", stdin=b"again\n")
    assert sedge.lines("consume", "single", "-e") == ["again"]


def test_replicas_of_a_node_that_stays_dead_are_rebuilt(new_node):
    mesh = Mesh(new_node, 3, ["--rebuild-after", "1s"]).start()
    sedge = Sedge(*mesh.nodes[1:])
    create_filled(sedge, "t", "-p", 3, "-r", 2)
    mesh.nodes[0].kill()
    wait_until(lambda: holders(sedge, "t") == {"n2", "n3"}, "the replicas to be rebuilt")
    assert [len(replicas) for replicas in replicas_of(sedge, "t")] == [2, 2, 2]
    assert sorted(sedge.lines("consume", "t", "-e")) == sorted(VALUES)


def test_groups_outlive_the_node_on_which_they_began(new_node):
    mesh = Mesh(new_node, 3)
    first = Sedge(mesh.nodes[0].start())
    create_filled(first, "t")
    assert first.lines("consume", "t", "-g", "g", "-n", 40) == VALUES[:40]
    for node in mesh.nodes[1:]:
        node.start()
    mesh.wait_together()
    first.run("topic", "alter", "t", "replicas=3")
    wait_until(lambda: holders(first, "__groups") == {"n1", "n2", "n3"}, "three copies of the groups")
    mesh.nodes[0].kill()
    assert Sedge(*mesh.nodes[1:]).lines("consume", "t", "-g", "g", "-e") == VALUES[40:]
