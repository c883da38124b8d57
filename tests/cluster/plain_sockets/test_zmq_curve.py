"""Plain sockets with CURVE: as a server for the users of the mesh, and as a client."""

import contextlib
import re

import zmq

from harness import Client, Sedge, wait_until
from harness.keys import KeyPair
from harness.plain import configure, free_endpoint, health, metric, receive, stored


def refusals(node, socket):
    return metric(node, "handshakes_failed_total", socket)


def test_only_users_with_permission_pass_and_only_while_they_have_it(new_node, sockets, keys):
    into, out, open_port = free_endpoint(), free_endpoint(), free_endpoint()
    entries = [
        {"socket": "pull", "bind": into},
        {"socket": "push", "bind": out},
        {"socket": "sub", "bind": open_port, "curve": False},
    ]
    node = configure(new_node(keys=keys), *entries).start()
    sedge, writer, reader = Sedge(node), keys.as_user("writer"), keys.as_user("reader")
    for name, user, operation in (("writer", writer, "write"), ("reader", reader, "read")):
        sedge.run("user", "add", name, "--public-key", user.identity.public_file)
        sedge.run("acl", "allow", name, operation, "--topic", "t")
    with Client(node) as client:
        client.create_topic("t")
        client.produce("t", b"first")
        outsiders = []
        for pushing, pulling in ((None, None), (keys.as_user("stranger"),) * 2, (reader, writer)):
            with contextlib.suppress(zmq.Again):  # it may have been refused already
                sockets.open(zmq.PUSH, into, keys=pushing, reconnect_ivl=-1).send(b"forbidden", zmq.NOBLOCK)
            outsiders.append(sockets.open(zmq.PULL, out, keys=pulling, reconnect_ivl=-1))
        wait_until(lambda: refusals(node, "pull") == refusals(node, "push") == 3, "the outsiders are refused")
        wait_until(lambda: re.search("reason=not_authorized .* user=reader ", node.log()), "the user in the log")

        push, pull = sockets.open(zmq.PUSH, into, keys=writer), sockets.open(zmq.PULL, out, keys=reader)
        push.send_multipart([b"k", b"allowed"])
        assert receive(pull, 2) == [[b"first"], [b"k", b"allowed"]]
        assert not any(each.poll(0) for each in outsiders)

        wait_until(lambda: metric(node, "peers") == 2, "both peers are counted")
        sedge.run("acl", "remove", "writer", "write", "--topic", "t")
        sedge.run("user", "remove", "reader")
        wait_until(lambda: metric(node, "peers") == 0, "both peers are disconnected")
        client.produce("t", b"last")
        assert stored(client, 3) == [[(None, b"first"), (b"k", b"allowed"), (None, b"last")]]
        assert not pull.poll(0)
    assert "curve = false" in health(node, "zmq_unprotected")[0]


def test_a_node_without_keys_encrypts_with_keys_of_its_entries(new_node, sockets, keys, tmp_path):
    server, into, out, wrong = KeyPair(tmp_path, "server"), free_endpoint(), free_endpoint(), free_endpoint()
    entries = [
        {"socket": "pull", "bind": into, "secret_key": str(keys.mesh.secret_file)},
        {"socket": "push", "connect": out, "server_key": str(server.public_file)},
        {"socket": "pub", "connect": wrong, "server_key": keys.mesh.public.decode()},
    ]
    node = configure(new_node(), *entries).start()
    pull = sockets.open(zmq.PULL, bind=out, curve_secretkey=server.secret, curve_server=True)
    sockets.open(zmq.SUB, bind=wrong, curve_secretkey=server.secret, curve_server=True)
    with Client(node) as client:
        client.create_topic("t")
    push = sockets.open(zmq.PUSH, into, keys=keys, sndhwm=0)
    messages = [[b"k", b"%d" % i] for i in range(2000)]
    for message in messages:
        push.send_multipart(message)
    assert receive(pull, len(messages)) == messages
    wait_until(lambda: metric(node, "records_total", "push") == len(messages), "all count as delivered")
    assert "server_key" in wait_until(lambda: health(node, "zmq_stuck"), "the wrong key is reported")[0]
