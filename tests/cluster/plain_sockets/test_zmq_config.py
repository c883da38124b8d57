"""Mistakes in [[zmq_in]] and [[zmq_out]] entries, and what --check shows."""

import socket

import pytest

from harness.plain import configure, entries_text, free_endpoint

PULL = {"socket": "pull", "bind": "tcp://127.0.0.1:5555"}
PUSH = {"socket": "push", "connect": "tcp://127.0.0.1:5556"}

MISTAKES = [
    (entries_text(PULL | {"topik": "x"}), ':5: [[zmq_in]] entry 1: there is no key "topik"; did you mean "topic"?'),
    (entries_text(PUSH, PUSH | {"bind": "ipc://x"}), ":5: [[zmq_out]] entry 2: has both bind and connect"),
    (entries_text({"socket": "sub"}), "needs bind or connect"),
    (entries_text(PULL).replace('topic = "t"', ""), "needs topic"),
    (entries_text(PULL).replace('"pull"', '"push"'), '"push" belongs in [[zmq_out]]'),
    (entries_text(PULL).replace('"pull"', '"dealer"'), 'socket must be "pull", "sub" or "rep", not "dealer"'),
    (entries_text(PULL).replace("[[zmq_in]]", "[zmq_in]"), "in double brackets"),
    (entries_text(PULL).replace("[[zmq_in]]", "[[zmq_inn]]"), 'did you mean "zmq_in"?'),
    (entries_text(PULL | {"log_level": "debug"}), "move it above the first table"),
    (entries_text(PULL | {"bind": "udp://127.0.0.1:1"}), "is not tcp://HOST:PORT"),
    (entries_text(PUSH | {"connect": "tcp://*:1"}), "only bind takes *"),
    (entries_text(PULL | {"topic": "a b"}), "entry 1: topic: "),
    (entries_text(PULL | {"topic": ["a"]}), "topic: must be a single value"),
    (entries_text(PULL | {"subscribe": "a"}), 'subscribe is only for entries with socket = "sub"'),
    (entries_text(PUSH | {"start": "middle"}), 'neither "beginning" nor "end"'),
    (entries_text(PULL | {"value_frame": 1}), "value_frame: "),
    (entries_text(PULL | {"reply": "yes"}), 'reply is only for entries with socket = "rep"'),
    (entries_text(PUSH | {"socket": "req", "dead_letter": "t"}), "the entry's own topic"),
    (entries_text(PUSH | {"socket": "pub", "group": "g", "last_values": True}), "contradicts group"),
    (entries_text(PUSH | {"socket": "pub", "start": "end"}), "start is only for entries with a group"),
    (entries_text(PULL, {"socket": "pub", "bind": "tcp://*:5555"}), "the address is taken by"),
    (entries_text(PUSH, PUSH), "has the same socket, address and topic"),
    (entries_text(PULL | {"curve": True}), "CURVE needs a key"),
    (entries_text(PUSH | {"curve": True}), "add server_key"),
    (entries_text(PUSH | {"server_key": "absent.key"}), "server_key: absent.key"),
    (entries_text(*[PUSH] * 65), "entry 65: a node has at most 64"),
]


@pytest.mark.parametrize(("text", "expected"), MISTAKES, ids=range(len(MISTAKES)))
def test_a_mistake_names_file_entry_and_cause(new_node, tmp_path, text, expected):
    path = tmp_path / "sedge.toml"
    path.write_text(text)
    done = new_node().run_to_end("--config", str(path), "--check")
    assert done.returncode == 2
    assert done.stderr.startswith(f"sedged: {path}:")
    assert expected in done.stderr


def test_check_shows_entries_that_can_be_read_again(new_node, tmp_path):
    sub = {"socket": "sub", "bind": "tcp://*:5557", "subscribe": ['a"\\', "\x00"]}
    rep = {"socket": "rep in", "bind": "tcp://*:5558", "reply": "", "value_frame": 3, "key_delimiter": " "}
    req = {"socket": "req", "bind": "tcp://*:5559", "retries": 0, "dead_letter": "failed", "job_timeout": "1m"}
    node = configure(new_node(options=["--name", "n", "--open", "true"]), sub, rep, PUSH, req)
    shown = node.run_to_end("--check").stdout
    assert 'group = "zmq.n.t.127.0.0.1-5556"' in shown
    (tmp_path / "again.toml").write_text(shown[shown.index("[[zmq_in]]") :])
    again = node.run_to_end("--config", str(tmp_path / "again.toml"), "--check").stdout
    assert [line.split("  #")[0] for line in again.splitlines()[1:]] == [
        line.split("  #")[0] for line in shown.splitlines()[1:]
    ]


def test_a_taken_port_stops_the_start(new_node):
    endpoint = free_endpoint()
    with socket.create_server(("127.0.0.1", int(endpoint.rsplit(":")[-1]))):
        done = configure(new_node(), PULL | {"bind": endpoint}).run_to_end()
    assert done.returncode == 1
    assert "node.toml:1: [[zmq_in]] entry 1: cannot listen on" in done.stderr
    node = new_node()
    assert "the node's client port" in configure(node, PULL | {"bind": node.address}).run_to_end().stderr
