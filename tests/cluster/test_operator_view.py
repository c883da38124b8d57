"""What an operator sees of a running mesh: the log lines, the metrics, and the Prometheus rules that use them."""

import re
import shutil
import socket
from pathlib import Path

from harness import Client, Mesh, Sedge, wait_until

RULES = Path(__file__).parents[2] / "node" / "prometheus-rules.yml"
LAG = 'sedge_group_lag{group="g",topic="t"}'


def mesh_with_a_lagging_group(new_node):
    """Each node alone keeps one partition of "t". The group has read 3 of the 9 records."""
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=3, replicas=1)
    with Client(mesh.nodes[0]) as client:
        for partition in range(3):
            client.produce("t", b"read", partition=partition)
        Sedge(*mesh.nodes).run("consume", "t", "-g", "g", "-e")
        for partition in [0, 1, 2] * 2:
            client.produce("t", b"unread", partition=partition)
    coordinator = mesh.leader("__groups")
    wait_until(lambda: coordinator.metric(LAG) == 6, "the lag of all three partitions")
    return mesh, coordinator


def test_the_rules_use_only_metrics_and_kinds_that_exist(new_node):
    mesh, coordinator = mesh_with_a_lagging_group(new_node)
    Sedge(coordinator).run("site", "expect", "oslo", "--within", "1h")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        remote = f"127.0.0.1:{closed.getsockname()[1]}"
        Sedge(*mesh.nodes).run("link", "create", "hub", "--remote", remote, "--push", "t", "--no-wait")
        wait_until(lambda: any(name.startswith("sedge_link_stalled") for name in coordinator.metrics()), "a stall")
        series = coordinator.metrics()
    rules = RULES.read_text()
    used = set(re.findall(r"\bsedge_[a-z_]+", rules))
    assert len(used) >= 6
    assert used <= {name.partition("{")[0] for name in series}
    kinds = {kind for kinds in re.findall(r'kind=~?"([a-z_|]+)"', rules) for kind in kinds.split("|")}
    assert kinds
    assert {f'sedge_health_problems{{kind="{kind}"}}' for kind in kinds} <= series.keys()


def test_metrics_and_log_follow_the_mesh(new_node):
    mesh, watcher = mesh_with_a_lagging_group(new_node)
    victim = next(node for node in mesh.nodes if node is not watcher)
    name = victim.options[1]
    wait_until(lambda: watcher.metric("sedge_healthy") == 1, "a healthy mesh")
    assert watcher.metric('sedge_topic_bytes{topic="t"}') > len(b"read") + 2 * len(b"unread")
    assert 0 < watcher.metric("sedge_disk_free_bytes") <= shutil.disk_usage(watcher.data).total
    assert "topic_created topic=t partitions=3 replicas=1" in watcher.log()

    victim.kill()
    wait_until(lambda: watcher.metric('sedge_health_problems{kind="node_dead"}') == 1, "the dead node in the metrics")
    assert watcher.metric("sedge_healthy") == 0
    assert watcher.metric("sedge_under_replicated_partitions") == 1  # __groups
    assert f"node_dead node={name}" in watcher.log()

    victim.start()
    wait_until(lambda: watcher.metric("sedge_healthy") == 1, "a healthy mesh")
    assert watcher.metric("sedge_under_replicated_partitions") == 0
    assert watcher.log().count(f"node_joined node={name}") == 2
    victim.stop()
    wait_until(lambda: f"node_left node={name}" in watcher.log(), "the clean stop in the log")


def test_deleting_a_topic_in_use_logs_no_warning(new_node):
    mesh, _ = mesh_with_a_lagging_group(new_node)
    mesh.create_topic("u", partitions=6, replicas=3)
    sedge = Sedge(*mesh.nodes)
    sedge.run("produce", "u", stdin=b"record\n" * 1000)
    wait_until(lambda: sedge.health()["healthy"], "a healthy mesh")
    sedge.run("group", "seek", "g", "--topic", "t", "--to", "end")  # unread records would be a loss
    before = [len(node.log_path.read_text()) for node in mesh.nodes]
    for topic in "tu":
        sedge.run("topic", "delete", topic)
        assert sedge.health()["problems"] == []
    for node, size in zip(mesh.nodes, before, strict=True):
        wait_until(lambda node=node: node.metric("sedge_topics") == 1, "only __groups to be left")
        lines = node.log_path.read_text()[size:]
        assert "topic_deleted topic=u" in lines
        assert not re.search(r"^(warning|error)", lines, re.MULTILINE), lines
