"""A removed node stops with status 0, so that a service manager does not start it again and again."""

from collections.abc import Callable

from harness import Mesh, Node, Sedge, wait_until
from scaling import Running, replace_node_of_idle_client


def test_a_removed_node_stops_whenever_it_is_started(new_node: Callable[..., Node]) -> None:
    mesh = Mesh(new_node, 3).start()
    staying, living, dead = mesh.nodes
    sedge = Sedge(staying)
    dead.kill()
    sedge.run("node", "remove", "n3")
    sedge.run("node", "remove", "n2")
    assert living.wait_end() == 0
    assert " removed_from_mesh " in living.log()

    for node in (living, dead):
        ended = node.run_to_end()
        assert ended.returncode == 0
        assert " removed_from_mesh " in ended.stderr and "empty data directory" in ended.stderr
    assert [each["name"] for each in mesh.info(staying)] == ["n1"]
    wait_until(lambda: sedge.health()["healthy"], "a healthy mesh")


def test_an_idle_producer_follows_when_its_only_node_is_replaced(new_node):
    mesh = Mesh(new_node, 2)
    first = Sedge(mesh.nodes[0].start())
    first.run("topic", "create", "t")
    with Running(first, "produce", "t") as producer:
        producer.process.stdin.write(b"before\n")
        producer.process.stdin.flush()
        replace_node_of_idle_client(mesh)
        producer.process.stdin.write(b"after\n")
        assert producer.wait() == 0, producer.errors
    assert Sedge(mesh.nodes[1]).lines("consume", "t", "-e") == ["before", "after"]
    assert " node_dead " not in mesh.nodes[0].log()
