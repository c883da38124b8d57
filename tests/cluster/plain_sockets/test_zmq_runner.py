"""A stored entry that connects runs on one node of a mesh at a time."""

import itertools
import signal

import zmq

from harness import Mesh, Sedge, wait_until
from harness.plain import add_entry, free_endpoint, health, runner_of


def test_a_publisher_is_read_once_through_a_stop_a_kill_and_a_pause(new_node, sockets):
    mesh, address, numbers = Mesh(new_node, 3).start(), free_endpoint(), itertools.count()
    mesh.create_topic("t")
    publisher = sockets.open(zmq.PUB, bind=address)
    add_entry(mesh.nodes[0], "feed", "sub", connect=address)

    def publish_until_stored(node):
        first = next(numbers)

        def stored():
            publisher.send(b"%d" % next(numbers))
            values = list(map(int, Sedge(node, timeout="2s").run("consume", "t", "-e", ok=False).stdout.split()))
            return values if values and values[-1] > first else None

        return wait_until(stored, "a new message is stored")

    for fault in (signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP):
        runner = mesh.named(runner_of(mesh.nodes[0], "feed"))
        other = next(each for each in mesh.nodes if each is not runner)
        publish_until_stored(other)
        runner.process.send_signal(fault)
        if fault != signal.SIGSTOP:
            runner.wait_end()
        publish_until_stored(other)
        runner.process.send_signal(signal.SIGCONT) if runner.running() else runner.start()
        mesh.wait_together()
        mesh.wait_in_sync("t", 3)
    wait_until(lambda: any("taken the entry over" in each for each in health(runner, "zmq_dropping")), "a loss")
    values = publish_until_stored(runner)
    assert len(values) == len(set(values))


def test_an_entry_follows_its_nodes_and_health_misses_them(new_node, sockets):
    mesh, address = Mesh(new_node, 3).start(), free_endpoint()
    mesh.create_topic("t")
    first = mesh.nodes[0]
    sockets.open(zmq.PUSH, bind=address)
    for name in ("n2", "n3"):
        add_entry(first, "feed", "pull", "--node", name, "--replace", connect=address)
        assert runner_of(first, "feed") == name
    assert mesh.named("n3").stop() == 0
    assert "n3" in wait_until(lambda: health(first, "zmq_no_node"), "the problem")[0]
    add_entry(first, "feed", "pull", "--replace", connect=address)
    assert runner_of(first, "feed") != "n3"
