"""The JSON API of nodes without keys. Api checks each response against openapi.json."""

import json
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from harness import Mesh, Sedge, wait_until
from harness.node import PATIENCE_S
from http_client import OPENAPI, Api, http_address, resolved

MANUAL = Path(__file__).resolve().parents[3] / "docs/reference/http-api.md"


@pytest.fixture
def api(node):
    api = Api(node)
    api.ok("POST", "/topics", {"topic": "t", "partitions": 3})
    return api


def test_the_first_commands_of_the_manual_work(node):
    script = re.search(r"```sh\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1].replace("7780", str(node.port + 79))
    environment = {"PATH": os.environ["PATH"]}
    done = subprocess.run(["bash", "-ec", script], capture_output=True, text=True, check=True, env=environment)
    assert '"error"' not in done.stdout
    assert done.stdout.endswith("\n71.5\n72.0\n72.5\n")


def test_the_manual_commits_a_cursor(node):
    script = "".join(re.findall(r"```sh\n(.*?)```", MANUAL.read_text(), re.DOTALL)).replace("7780", str(node.port + 79))
    subprocess.run(["bash", "-ec", script], check=True, cwd=node.data.parent, env={"PATH": os.environ["PATH"]})
    assert Api(node).values("/topics/meters/records?group=report") == []


def test_each_route_takes_the_arguments_that_openapi_describes(api):
    assert api.get("/openapi.json") == OPENAPI
    for pattern, item in OPENAPI["paths"].items():
        for method, operation in item.items():
            if method == "parameters":
                continue
            described = {each["name"] for each in operation.get("parameters", []) if each["in"] != "header"}
            body = operation.get("requestBody", {}).get("content", {}).get("application/json", {"schema": {}})
            for name, field in resolved(body["schema"]).get("properties", {}).items():
                described |= {name, *(f"{name}.{inner}" for inner in resolved(field).get("properties", {}))}
            refusal = api.refusal(method.upper(), re.sub(r"\{\w+\}", "0", pattern) + "?zzzzzz=1")
            taken = re.fullmatch("400 bad_request: there is no argument 'zzzzzz'; this request takes: (.*)", refusal)
            assert taken and set(taken[1].split(", ")) - {"none"} == described, f"{method} {pattern}: {refusal}"


def test_the_api_shows_what_the_command_line_shows(node, api):
    records = [
        {"key": "a", "value": {"deep": [1.10, None]}, "headers": {"unit": "C"}, "timestamp_ms": 5},
        {"key_base64": "/w==", "value": None, "header_list": [{"name": "h", "value": v} for v in "12"]},
        {"value_base64": "AP8=", "headers": {"raw_base64": "/w=="}},
        {"value": "<b>\u00e9\n\0"},
    ]
    stored = api.ok("POST", "/topics/t/records?input=json&partition=1", records)["records"]
    assert stored == [{"partition": 1, "offset": offset, "durable_copies": 1} for offset in range(4)]
    api.ok("POST", "/groups/g/seek", {"topic": "t", "to": "-1"})
    api.ok("POST", "/users", {"user": "u", "password": "secret", "quota": {"bytes_in": "1KB"}})
    api.ok("POST", "/users/u/permissions", {"operation": "read", "resource": "topic", "pattern": "t*"})

    sedge = Sedge(node)
    printed = [json.loads(line) for line in sedge.lines("--json", "consume", "t", "-o", "beginning", "-e")]
    assert api.get("/topics/t/records")["records"] == printed
    assert api.get("/topics?after=__groups") == {"topics": [api.get("/topics/t")], "more": False}
    assert api.get("/topics?limit=1")["more"]
    assert api.get("/users")["users"] == [api.get("/users/u")]
    for path, command in {
        "/cluster": "cluster info",
        "/cluster/voters": "cluster voters",
        "/health": "cluster health",
        "/topics/t": "topic describe t",
        "/groups": "group list",
        "/groups/g": "group describe g",
        "/users": "user list",
    }.items():
        assert api.get(path).items() >= sedge.json(*command.split()).items(), path

    api.ok("POST", "/topics", {"topic": "copy"})
    api.ok("POST", "/topics/copy/records?input=json", api.get("/topics/t/records"))
    assert [{**each, "topic": "t", "partition": 1} for each in api.get("/topics/copy/records")["records"]] == printed


def test_bodies_become_records_however_they_were_saved(api):
    api.ok("POST", "/topics/t/records?partition=0&key=k%20+&header=a=b&header=a=c", b"\xff\r\n")
    api.ok("POST", "/topics/t/records?partition=1&input=lines", b"\xef\xbb\xbfone\r\n\r\ntwo\r\n")
    api.ok("POST", "/topics/t/records?partition=2&input=json", b'\xef\xbb\xbf{"value": 1}\r\n\r\n{"value": 2}\r\n')
    (raw,) = api.get("/topics/t/records?partition=0")["records"]
    assert (raw["key"], raw["value_base64"], raw["headers"]) == ("k  ", "/w0K", {"a": ["b", "c"]})
    assert api.values("/topics/t/records?partition=1") == ["one", "", "two"]
    assert api.get("/topics/t/records?partition=2&format=lines") == b"1\n2\n"
    assert api.headers["Sedge-Next"].startswith("2:2.")
    one = api.ok("POST", "/topics/t/records?key=boiler", b"x")["records"]
    many = api.ok("POST", "/topics/t/records?key=boiler&input=lines", b"y\nz")["records"]
    assert len({each["partition"] for each in one + many}) == 1


def test_bad_input_changes_nothing(api):
    api.ok("PATCH", "/topics/t", {"config": {"max_batch_bytes": "1KB"}})
    records = "/topics/t/records"
    for method, path, body, expected in [
        ("POST", "/topics", {"topic": "t"}, "409 topic_exists"),
        ("POST", "/topics", {"topic": "a b"}, "400 invalid_topic_name"),
        ("POST", "/topics", {"topic": "u", "partition": 2}, "400 .*did you mean 'partitions'"),
        ("POST", "/topics", {"topic": "u", "replicas": 2}, "400 invalid_config"),
        ("POST", "/topics", b"topic=u", "400 .*not JSON at byte"),
        ("PATCH", "/topics/t", {"partitions": 2}, "400 invalid_config"),
        ("PUT", "/topics/t", None, "405 .*GET, HEAD, PATCH, DELETE"),
        ("GET", "/topics/%ff", None, "40[04] "),
        ("GET", "/topic", None, "404 unknown_api"),
        ("POST", "/topics/u/records", b"x", "404 unknown_topic"),
        ("POST", records, b"", "400 .*empty"),
        ("POST", records + "?partition=3", b"x", "404 unknown_partition"),
        ("POST", records + "?input=json", b'{"value": 1}\n{"vaule": 2}', "400 .*record 2.*did you mean 'value'"),
        ("POST", records + "?input=json", b'{"value": 1}\n{', "400 .*line 2"),
        ("POST", records + "?input=lines", b"fits\n" + b"x" * 2000, "413 .*record 2"),
        ("POST", records + "?input=lines", b"\n" * 10_001, "413 .*10000 records"),
        ("POST", records, bytes((4 << 20) + 1), "413 .*4MB"),
        ("GET", records + "?offset=5", None, "416 offset_out_of_range: partition"),
        ("GET", records + "?offset=7:0", None, "404 unknown_partition"),
        ("GET", records + "?offset=soon", None, "400 .*'offset' must be"),
        ("GET", records + "?wait=2m", None, "400 .*'wait' must be at most"),
        ("POST", "/topics/t/purge", {"before": 0}, "400 .*one partition"),
        ("POST", "/topics/t/recover", {}, "400 "),
        ("POST", "/groups/g/commit", {"topic": "t", "next": "0:1"}, "416 "),
        ("POST", "/users?user=u&password=p", None, "400 .*not in the URL"),
        ("DELETE", "/topics/__groups", None, "400 .*accept_loss"),
        ("DELETE", "/topics/__groups?accept_loss=", None, "400 .*true or false"),
        ("DELETE", "/moves?topic=", None, "400 "),
    ]:
        assert re.match(expected, api.refusal(method, path, body)), path
    assert [topic["topic"] for topic in api.get("/topics")["topics"]] == ["t"]
    assert api.values(records) == api.get("/users")["users"] == []
    assert api.ok("POST", "/topics", {"topic": "t", "if_not_exists": True})["created"] is False


def test_a_cursor_reads_each_record_once_and_follows_new_partitions(api):
    for partition, count in enumerate([50, 2, 9]):
        lines = "".join(f"{partition}-{offset}\n" for offset in range(count))
        api.ok("POST", f"/topics/t/records?input=lines&partition={partition}", lines.encode())
    assert re.fullmatch(r"0:5\.\d+,1:2\.\d+,2:5\.\d+,rest,t\w{8}", api.get("/topics/t/records?limit=12")["next"])
    assert api.values("/topics/t/records?offset=0:5,1:2,2:5,rest&limit=1")  # as release 0.4 has written it
    assert api.values("/topics/t/records?offset=-1") == ["0-49", "1-1", "2-8"]
    assert api.values("/topics/t/records?offset=0:49,2:8") == ["0-49", "2-8"]
    assert len(api.values("/topics/t/records?offset=@-1h")) == 61
    assert len(api.values("/topics/t/records?max_bytes=1")) == 1
    assert [each["offset"] for each in api.get("/topics/t/offsets?at=-3")["partitions"]] == [47, 0, 6]

    seen, cursor = [], "earliest"
    while (page := api.get(f"/topics/t/records?limit=2&offset={cursor}"))["records"]:
        seen, cursor = seen + [record["value"] for record in page["records"]], page["next"]
    assert len(seen) == len(set(seen)) == 61
    api.ok("PATCH", "/topics/t", {"partitions": 4})
    api.ok("POST", "/topics/t/records?partition=3", b"new")
    assert api.values(f"/topics/t/records?offset={cursor}") == ["new"]


def test_a_long_poll_ends_with_a_record_its_time_or_the_node(node, api):
    waiting = Api(node)
    assert waiting.values("/topics/t/records?wait=50ms") == []
    waiting.send("GET", "/topics/t/records?wait=60s")
    api.ok("POST", "/topics/t/records?partition=2", b"x")
    page = waiting.receive()[1]
    assert [record["value"] for record in page["records"]] == ["x"]
    waiting.send("GET", f"/topics/t/records?wait=60s&offset={page['next']}")
    api.get("/cluster")
    assert node.stop() == 0
    assert waiting.receive()[1]["next"] == page["next"]


def test_a_group_continues_at_its_commits(api):
    api.ok("POST", "/topics/t/records?input=lines&partition=0", b"a\nb\nc")
    page = api.get("/topics/t/records?group=g&limit=2")
    api.ok("POST", "/groups/g/commit", {"topic": "t", "next": page["next"]})
    assert api.values("/topics/t/records?group=g") == ["c"]
    assert api.ok("POST", "/groups/g/commit", {"topic": "t", "next": "0:1"})["partitions"][0]["committed"] == 2
    api.ok("POST", "/groups/g/seek", {"topic": "t", "to": "earliest", "dry_run": True})
    api.ok("POST", "/groups/h/seek", {"topic": "t", "to": "earliest"})
    assert api.get("/groups?limit=1") == {"groups": [{"group": "g", "members": 0, "lag": 1}], "more": True}
    assert api.get("/groups?after=g") == {"groups": [{"group": "h", "members": 0, "lag": 3}], "more": False}
    api.ok("DELETE", "/groups/g")
    assert api.refusal("GET", "/groups/g").startswith("404 unknown_group")
    api.ok("DELETE", "/topics/t")


def test_any_node_serves_the_mesh_through_a_failover(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    leader = mesh.leader("t")
    api = Api(next(node for node in mesh.nodes if node is not leader))
    assert api.ok("POST", "/topics/t/records", b"before")["records"][0]["durable_copies"] == 3
    leader.kill()
    wait_until(lambda: api.request("POST", "/topics/t/records", b"after")[0] == 200, "a new leader takes a record")
    values = api.values("/topics/t/records")
    assert values[0] == "before" and set(values[1:]) == {"after"}
    wait_until(lambda: not api.get("/health")["healthy"], "health reports the dead node")


def test_a_node_is_ready_only_with_a_majority(new_node):
    first, second, third = Mesh(new_node, 3).start().nodes
    wait_until(lambda: Api(first).status("//readyz") == 200, "the node is ready")
    second.kill()
    third.kill()
    wait_until(lambda: Api(first).status("//readyz") == 503, "the node is not ready")
    second.start()
    wait_until(lambda: Api(first).status("//readyz") == 200, "the node is ready again")


def test_operators_reshape_a_mesh(new_node):
    mesh = Mesh(new_node, 3).start()
    api = Api(mesh.nodes[0])
    (holder,) = api.ok("POST", "/topics", {"topic": "t", "replicas": 1})["partitions"][0]["replicas"]
    other = next(name for name in ("n2", "n3") if name != holder)
    for _ in range(4):
        api.ok("POST", "/topics/t/records", bytes(900_000))

    api.ok("POST", "/topics/t/partitions/0/move", {"to": [other], "rate": "1KB"})
    assert [(move["from"], move["to"]) for move in api.get("/moves")["moves"]] == [([holder], [other])]
    assert api.get("/topics/t")["partitions"][0]["moving_to"] == [other]
    assert api.ok("DELETE", "/moves?topic=t&partition=0")["count"] == 1
    wait_until(lambda: api.get("/moves")["count"] == 0, "the move is cancelled")

    assert api.ok("POST", "/cluster/rebalance?dry_run")["moves"] == []
    assert api.ok("POST", f"/nodes/{holder}/remove", {"dry_run": True})["moves"][0]["state"] == "planned"
    api.ok("POST", f"/nodes/{holder}/drain")
    wait_until(lambda: "drained" in [each.get("retiring") for each in api.get("/cluster")["nodes"]], "the drain")
    assert api.get(f"/nodes/{other}/diagnostics")["node"] == other
    assert api.refusal("POST", "/cluster/force-quorum", {"accept_loss": True}).startswith("400 ")


def test_a_read_reports_the_offsets_that_it_skips(api):
    api.ok("POST", "/topics/t/records?input=lines&partition=0", b"a\nb")
    assert api.ok("POST", "/topics/t/partitions/0/skip", {"from": 2, "to": 10})["partitions"][0]["end"] == 10
    api.ok("POST", "/topics/t/records?partition=0", b"c")
    page = api.get("/topics/t/records?offset=0:2")
    assert [(each["from"], each["to"]) for each in page["skipped"]] == [(2, 10)]
    assert [record["offset"] for record in page["records"]] == [10]

    assert api.ok("POST", "/topics/t/purge", {"partition": 0, "before": 1})["partitions"][0]["start"] == 1
    page = api.get("/topics/t/records?offset=0:0&limit=1")
    assert (page["skipped"][0]["to"], page["records"][0]["value"]) == (1, "b")
    api.ok("POST", "/topics/t/purge")
    assert api.values("/topics/t/records") == []


def test_idle_connections_and_long_polls_leave_healthz_reachable(node, api):
    polls = [Api(node) for _ in range(100)]
    for poll in polls:
        poll.send("GET", "/topics/t/records?wait=60s&partition=0")
    wait_until(lambda: Api(node).status("/cluster") == 503, "the API is at its limit")
    idle = [socket.create_connection(http_address(node), PATIENCE_S) for _ in range(60)]
    assert Api(node).status("//healthz") == 200
    assert idle[0].recv(1) == b""
    Sedge(node).run("produce", "t", "-p", "0", stdin=b"x\n")
    assert {poll.receive()[0] for poll in polls} - {503} == {200}


def test_clients_that_do_not_read_are_closed_when_memory_runs_out(node, api):
    api.ok("POST", "/topics/t/records?partition=0", b"\1" * 1_000_000)  # 6 MB as JSON
    request = b"GET /api/v1/topics/t/records HTTP/1.1\r\nHost: localhost\r\n\r\n"
    stalled, statuses = [], []
    while b"503" not in statuses and "http_memory" not in node.log():
        assert len(stalled) < 30
        stalled.append(socket.create_connection(http_address(node), PATIENCE_S))
        stalled[-1].sendall(request)
        statuses.append(stalled[-1].recv(12)[9:])
    assert api.status("/cluster") == 200
    wait_until(lambda: api.status("/topics/t/records") == 200, "the stalled clients make way")


def test_a_key_that_is_copied_into_every_record_counts_as_memory(new_node):
    mesh = Mesh(new_node, 2, options=["--replica-lag", "1m"]).start()
    mesh.create_topic("t", replicas=2, min_insync="2")
    leader = mesh.leader("t")
    follower = next(node for node in mesh.nodes if node is not leader)
    follower.process.send_signal(signal.SIGSTOP)  # the requests wait, and keep their records
    writers = [Api(leader) for _ in range(8)]
    for writer in writers:
        writer.send("POST", "/topics/t/records?input=lines&key=" + "k" * 800, b"x\n" * 10_000)
    wait_until(lambda: "http_memory" in leader.log(), "the node counts the records")
    follower.process.send_signal(signal.SIGCONT)


def test_healthz_answers_while_the_node_is_joining(new_node):
    absent = new_node(name="absent")
    node = new_node(options=["--join", absent.address]).spawn()
    wait_until(lambda: "joining" in node.log(), "the node is joining")
    assert Api(node).request("GET", "//healthz") == (503, {"status": "starting"})
    assert "starting" in Api(node).refusal("GET", "/topics")
    assert node.stop() == 0
