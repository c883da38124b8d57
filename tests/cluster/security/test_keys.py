"""A node with keys serves only peers that have the right ones, and says why it refuses the others."""

import shutil
import tempfile

import msgpack
import pytest
import zmq

from harness import Client, Keys, Mesh, Nodes, RequestFailed, wait_until
from harness.handshakes import MISMATCH, PORTS, SUCCEEDED, UNKNOWN_KEY, handshake, handshake_at, is_hang_up
from harness.node import PATIENCE_S
from harness.stream import check_stream_carries_records


@pytest.fixture(scope="module")
def mesh(tmp_path_factory):
    folder = tmp_path_factory.mktemp("mesh")
    nodes = Nodes(folder)
    made = Mesh(nodes.make, 3, keys=Keys(folder / "keys"))
    with tempfile.TemporaryDirectory(prefix="sedge-", dir="/tmp") as short:  # a socket's path has 107 bytes at most
        made.nodes[0].options += ["--ipc-listen", f"{short}/socket"]
        try:
            yield made.start()
        finally:
            nodes.clean_up()


def wait_refused(node, port, reason):
    metric = f'sedge_connections_refused_total{{port="{port}",reason="{reason}"}}'
    wait_until(lambda: node.metric(metric) >= 1, metric)
    line = f"connection_refused reason={reason} port={node.port + PORTS[port][0]} address=127.0.0.1:"
    wait_until(lambda: line in node.log_path.read_text(), line)


def test_records_are_replicated_over_the_stream(mesh):
    mesh.create_topic("t")
    check_stream_carries_records(mesh, mesh.leader("t"))
    established = {
        name for node in mesh.nodes for name, value in node.metrics().items() if value and "_established" in name
    }
    assert established and all("current_key" in name for name in established)


def test_each_port_admits_only_its_own_keys(mesh, tmp_path):
    node = mesh.nodes[0]
    admin, member, stranger = node.keys, node.keys.as_user("mesh"), node.keys.as_user("stranger")
    other_mesh = Keys(tmp_path / "other").as_user("mesh")
    for port in PORTS:
        allowed, misplaced = (admin, member) if port == "client" else (member, admin)
        assert handshake_at(node, port, allowed) == SUCCEEDED
        assert handshake_at(node, port, stranger) == UNKNOWN_KEY
        assert handshake_at(node, port, misplaced) == UNKNOWN_KEY
        assert handshake_at(node, port, None) == MISMATCH
        assert is_hang_up(handshake_at(node, port, other_mesh))
    for port in PORTS:
        for reason in ("unknown_key", "plain_text", "wrong_mesh_key"):
            wait_refused(node, port, reason)


def test_the_unix_socket_needs_keys_too(mesh):
    node = mesh.nodes[0]
    endpoint = f"ipc://{node.options[node.options.index('--ipc-listen') + 1]}"
    assert handshake(endpoint, None) == MISMATCH
    assert handshake(endpoint, node.keys.as_user("stranger")) == UNKNOWN_KEY
    with zmq.Context() as context, context.socket(zmq.REQ) as socket:
        socket.linger, socket.rcvtimeo = 0, PATIENCE_S * 1000
        node.keys.secure(socket)
        socket.connect(endpoint)
        socket.send(msgpack.packb([1, "hello", 7, {}]))
        assert msgpack.unpackb(socket.recv())[2] == "ok"


def test_refusals_are_logged_at_a_bounded_rate(mesh):
    node = mesh.nodes[1]
    for _ in range(50):
        assert handshake_at(node, "client", None) == MISMATCH
    metric = 'sedge_connections_refused_total{port="client",reason="plain_text"}'
    wait_until(lambda: node.metric(metric) == 50, "all are counted")
    assert 1 <= node.log_path.read_text().count("reason=plain_text") < 10


def test_the_idle_connection_of_a_removed_user_is_closed(mesh):
    node, user = mesh.nodes[1], mesh.nodes[1].keys.as_user("leaver")
    with Client(mesh.nodes[0]) as admin:
        admin.request("add_user", user="leaver", public_key=user.identity.public.decode())
        wait_until(lambda: handshake_at(node, "client", user) == SUCCEEDED, "the node knows the user")
        with Client(node, keys=user) as client, client.socket.get_monitor_socket(zmq.EVENT_DISCONNECTED) as monitor:
            with pytest.raises(RequestFailed, match="not_authorized"):
                client.create_topic("forbidden")
            admin.request("remove_user", user="leaver")
            assert monitor.poll(PATIENCE_S * 1000)
            client.socket.disable_monitor()
    wait_refused(node, "client", "revoked")
    for event in ("reason=revoked", "not_authorized"):
        line = next(line for line in node.log_path.read_text().splitlines() if event in line)
        assert "user=leaver" in line and "address=127.0.0.1:" in line


def test_a_new_node_does_not_turn_away_a_user_that_it_has_yet_to_learn(new_node, keys):
    first, user = new_node("first", options=["--name", "first"], keys=keys).start(), keys.as_user("early")
    with Client(first) as admin:
        admin.request("add_user", user="early", public_key=user.identity.public.decode())
    second = new_node("second", options=["--name", "second", "--join", first.address], keys=keys)
    with Client(second, keys=user) as client:  # after status 400 it would not connect again
        second.spawn()
        assert client.request("hello").fields["node"] == "second"


def test_joining_with_other_keys_fails_and_names_the_cause(mesh, new_node, tmp_path):
    plain = new_node("plain").start()
    assert handshake_at(plain, "client", mesh.nodes[0].keys) == MISMATCH
    cases = [
        (mesh.nodes[0], None, "accepts only connections with keys"),
        (mesh.nodes[0], Keys(tmp_path / "other"), "has another key"),
        (plain, mesh.nodes[0].keys, "has no keys"),
    ]
    joiners = [
        new_node(f"j{i}", options=["--join", member.address], keys=keys).spawn()
        for i, (member, keys, _) in enumerate(cases)
    ]
    for joiner, (member, _, cause) in zip(joiners, cases, strict=True):
        assert joiner.wait_end() == 1
        assert f"cannot join: the node at tcp://127.0.0.1:{member.port + 1} {cause}" in joiner.log()
    assert len(mesh.info(mesh.nodes[0])) == 3
    wait_refused(plain, "peer", "no_keys_here")


def test_a_member_with_another_key_shows_in_health_and_log(mesh, tmp_path):
    def mismatches(node):
        with Client(node) as client:
            problems = client.request("cluster_health").fields["problems"]
        return {each["subject"]: each["message"] for each in problems if each["kind"] == "key_mismatch"}

    first, odd = mesh.nodes[0], mesh.nodes[2]
    odd.keys = Keys(tmp_path / "other")
    odd.restart()
    assert "has another key" in wait_until(lambda: mismatches(first).get("n3"), "the others name the node")
    assert "has another key" in wait_until(lambda: mismatches(odd).get("n1"), "the node names the others")
    wait_until(lambda: "problem kind=key_mismatch" in first.log(), "the log names it")
    odd.keys = first.keys
    odd.restart()
    mesh.wait_together()
    wait_until(lambda: not mismatches(first), "the problem ends")


def test_a_node_beyond_loopback_without_keys_says_so(new_node):
    """The address is none of this machine's, so nothing is exposed: the node works without its stream port."""
    options = ["--stream-listen", "192.0.2.1:7703", "--open", "true"]
    assert "kind=no_keys" in new_node("open", options=options).start().log()
    assert "kind=no_keys" not in new_node("local").start().log()


@pytest.mark.parametrize("port", ["", "peer-", "stream-", "http-", "kafka-", "mqtt-", "mqtt-ws-"])
def test_a_node_without_keys_listens_beyond_loopback_only_if_it_is_open(new_node, keys, port):
    def check(node, host, *more):
        if not port:
            node.address = f"{host}:7701"
        return node.run_to_end("--check", *([f"--{port}listen", f"{host}:7601"] if port else []), *more)

    node = new_node()
    for host in ("0.0.0.0", "*", "[::]", "192.0.2.1", "127.example"):
        refused = check(node, host)
        assert refused.returncode == 2 and refused.stderr.startswith(f"sedged: --{port}listen = ")
        assert "--mesh-secret" in refused.stderr and "--open true" in refused.stderr
        assert check(node, host, "--open", "true").returncode == 0
    for host in ("127.0.0.2", "[::1]", "localhost"):
        assert check(node, host).returncode == 0
    plaintext = ["--kafka-plaintext", "true", "--mqtt-plaintext", "true"]
    assert check(new_node(keys=keys), "0.0.0.0", *plaintext).returncode == 0


def test_a_refused_node_makes_no_files_and_a_probe_needs_no_open(own_network, new_node):
    node = new_node(options=["--http-listen", "0.0.0.0:7780"])
    assert node.run_to_end().returncode == 2 and not node.data.exists()
    node.options += ["--open", "true"]
    node.start()
    del node.options[-2:]  # as a container's health check, which does not see the node's options
    wait_until(lambda: node.run_to_end("--probe").returncode == node.run_to_end("--ready").returncode == 0, "probes")


def test_bad_key_options_name_their_cause_and_no_secret(new_node, keys):
    def variant(name, text, mode=0o600):
        (keys.folder / name).write_text(text)
        (keys.folder / name).chmod(mode)
        return keys.folder / name

    secret, public = keys.mesh.secret_file, keys.admin.public_file
    text = secret.read_text()
    readable = variant("readable", text, 0o644)
    mixed = variant("mixed", text.replace(keys.mesh.public.decode(), keys.admin.public.decode()))
    cut = variant("cut", text.replace(keys.mesh.secret.decode(), keys.mesh.secret.decode()[:-1]))
    cases = [
        ({"mesh-secret": readable, "admin-key": public}, f"chmod 600 {readable}"),
        ({"mesh-secret": keys.mesh.public_file, "admin-key": public}, "has only a public key"),
        ({"mesh-secret": secret, "admin-key": keys.admin.secret_file}, "has a secret key"),
        ({"mesh-secret": keys.admin.secret_file, "admin-key": keys.mesh.public_file}, "swapped"),
        ({"mesh-secret": secret, "admin-key": keys.mesh.public_file}, "the same key"),
        ({"mesh-secret": secret, "admin-key": public, "previous-mesh-secret": secret}, "the same key"),
        ({"mesh-secret": mixed, "admin-key": public}, "does not belong"),
        ({"mesh-secret": cut, "admin-key": public}, f"{cut}, line"),
        ({"mesh-secret": keys.folder, "admin-key": public}, "is a directory"),
        ({"mesh-secret": keys.folder / "none", "admin-key": public}, "No such file"),
        ({"mesh-secret": "/" + "a" * 39 + "_keys/none", "admin-key": public}, "No such file"),
        ({"mesh-secret": keys.mesh.secret.decode(), "admin-key": public}, "not the key"),
        ({"mesh-secret": f'"{keys.mesh.secret.decode()}"\n', "admin-key": public}, "not the key"),
        ({"mesh-secret": text, "admin-key": public}, "not the key"),
        ({"mesh-secret": secret}, "add --admin-key"),
        ({"admin-key": public}, "add --mesh-secret"),
        ({"previous-mesh-secret": secret}, "add --mesh-secret"),
    ]
    node = new_node()
    for options, cause in cases:
        done = node.run_to_end(*[f"--{name}={value}" for name, value in options.items()])
        assert (done.returncode, cause in done.stderr) == (2, True), done.stderr
        assert keys.mesh.secret.decode()[:20] not in done.stderr and keys.admin.secret.decode()[:20] not in done.stderr
    assert "add --mesh-secret" in node.run_to_end("--allow-plain").stderr


def test_keys_come_from_the_file_and_the_environment(new_node, keys, tmp_path):
    second = Keys(tmp_path / "second")
    shutil.copy(second.admin.secret_file, keys.folder / "other.key_secret")
    config = tmp_path / "sedge.toml"
    config.write_text(f'admin_key = ["{keys.admin.public_file}", "{second.admin.public_file}"]\n')
    node = new_node(options=["--config", str(config)], environment={"SEDGE_MESH_SECRET": str(keys.mesh.secret_file)})
    checked = node.run_to_end("--check").stdout
    assert f'mesh_secret = "{keys.mesh.secret_file}"' in checked and keys.mesh.secret.decode() not in checked
    node.start()
    assert handshake_at(node, "client", keys) == handshake_at(node, "client", keys.as_user("other")) == SUCCEEDED
