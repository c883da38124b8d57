"""Workloads of hubs, links and definitions."""

from harness import Client, Node, Sedge, wait_until
from harness.version_2 import request_2

from .rig import Rig


def stored_records(node: Node) -> int:
    metrics: dict[str, float] = node.metrics()
    return round(sum(value for name, value in metrics.items() if name.startswith("sedge_link_records_total")))


def many_topics(rig: Rig, count: int) -> None:
    site, hub = rig.start("site"), rig.start("hub")
    sedge, file = Sedge(site), rig.folder / "site.toml"
    file.write_text("".join(f'[topics.t{i}]\nretention = "30d"\n' for i in range(count)))
    with rig.timed("`apply` creates topics"):
        sedge.run("apply", file)
    with rig.timed("`apply` again, and `export`"):
        sedge.run("apply", file)
        sedge.run("export")
    with Client(site) as client:
        for number in range(count):
            client.produce(f"t{number}", b"21.5")
    with rig.timed("A link's first copy"):
        sedge.run("link", "create", "up", "--remote", hub.address, "--push", "t*", "--no-wait")
        wait_until(lambda: stored_records(site) == count, "the copy")
    with rig.timed("`link describe`, `topic list` and `cluster health`"):
        sedge.run("link", "describe", "up")
        sedge.run("topic", "list")
        sedge.health()
    with rig.timed("A group reads them by a pattern"):
        sedge.run("consume", "t*", "-g", "all", "-n", count)
    with rig.timed("`backup`"):
        sedge.run("backup", rig.folder / "backup")
    other = rig.start("other")
    with rig.timed("`restore`"):
        Sedge(other).run("restore", rig.folder / "backup", "--no-links")


def site_reports(rig: Rig, count: int) -> None:
    hub = rig.start("hub")
    Sedge(hub).run("site", "expect", "*", "--within", "1h")
    with Client(hub) as client:
        for step in ("Each site's first report", "Its second report"):
            with rig.timed(step):
                for number in range(count):
                    report = {"mesh_id": f"{number + 1:032x}", "release": "0.5.0", "interval_ms": 60_000}
                    request_2(client, "report_site", report=report)
    with rig.timed("`site list` and `cluster health`"):
        Sedge(hub).run("site", "list")
        Sedge(hub).health()


def tickets(rig: Rig, count: int) -> None:
    sedge = Sedge(rig.start("hub", is_secured=True))
    with rig.timed("`site add` for each site"):
        for number in range(count):
            sedge.run("site", "add", f"s{number}", "--up", "#", "--down", "cmd/#", "--out", rig.folder / f"{number}")
    with rig.timed("`export` of that hub, and `site sensors`"):
        sedge.run("export")
        sedge.run("site", "sensors")


def losses(rig: Rig, count: int) -> None:
    node = rig.start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"1\n2\n")
    for number in range(count):
        sedge.run("consume", "t", "-g", f"g{number}", "-n", 1)
    with rig.timed("Their topic is deleted, until `loss list` has a loss"):
        sedge.run("topic", "delete", "t")
        wait_until(lambda: sedge.json("loss", "list")["losses"], "a loss")
    with rig.timed("`group list` and `loss ack`"):
        sedge.run("group", "list")
        sedge.run("loss", "ack", "--all")
