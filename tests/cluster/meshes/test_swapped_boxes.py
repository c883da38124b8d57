"""A box is replaced by an empty one of the same name, or comes up late."""

import shutil

import zmq

from harness import Client, Mesh, Sedge, wait_until
from harness.node import PATIENCE_S
from harness.plain import add_entry, free_endpoint, receive


def mesh_of(node):
    with Client(node) as client:
        return client.request("hello").fields["mesh_id"]


def test_the_first_box_rejoins_its_mesh_without_an_address(new_node):
    mesh = Mesh(new_node, 3).start()
    first = mesh.nodes[0]
    mesh_id = mesh_of(first)
    first.kill()
    shutil.rmtree(first.data)
    first.listens_for_mesh = True
    first.start()
    assert mesh_of(first) == mesh_id


def test_a_box_of_another_name_at_that_address_founds_its_own_mesh(new_node):
    mesh = Mesh(new_node, 2).start()
    first = mesh.nodes[0]
    first.kill()
    shutil.rmtree(first.data)
    first.options, first.listens_for_mesh = ["--name", "other"], True
    first.start()
    assert mesh_of(first) != mesh_of(mesh.nodes[1])


def test_a_replaced_box_stays_out_until_it_reclaims_its_name(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    old = mesh.nodes[2]

    def await_absence():
        wait_until(lambda: len(mesh.partition("t")["isr"]) == 2, "the box has left")

    def take_part(node):
        await_absence()
        mesh.nodes[2] = node.start()
        Sedge(mesh.nodes[0]).run("produce", "t", stdin=b"x\n")
        mesh.wait_in_sync("t", 3)

    def is_refused(node):
        await_absence()
        node.spawn().wait_end()
        return "was replaced by another of its name" in node.log()

    old.kill()
    new = new_node(name="replacement", options=old.options)
    take_part(new)
    new.kill()
    assert is_refused(old)
    take_part(new)

    new.stop()
    old.options = [*old.options, "--reclaim-name"]
    take_part(old)
    old.stop()
    assert is_refused(new)


def test_a_subscriber_gets_the_first_records_of_a_box_that_boots_later(new_node, sockets):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", replicas=1)
    late = mesh.leader("t")
    early = next(node for node in mesh.nodes if node is not late)
    Sedge(late).run("produce", "t", stdin=b"old\n")
    endpoint = add_entry(early, "out", "pub", "--node", early.options[1])
    late.stop()
    early.restart()
    subscriber = sockets.open(zmq.SUB, free_endpoint(), subscribe=b"")
    with subscriber.get_monitor_socket(zmq.EVENT_HANDSHAKE_SUCCEEDED) as monitor:
        subscriber.connect(endpoint)
        assert monitor.poll(PATIENCE_S * 1000)
        subscriber.disable_monitor()
    late.start()
    with Client(late) as client:
        client.produce("t", b"first")
    assert receive(subscriber, 1) == [[b"first"]]
