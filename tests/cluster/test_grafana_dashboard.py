"""Every query of the Grafana dashboard uses metrics and labels that a running mesh has."""

import json
import re
from pathlib import Path

from harness import Client, Mesh, Sedge, wait_until

DASHBOARD = json.loads((Path(__file__).parents[2] / "node" / "grafana-dashboard.json").read_text())
ADDED_BY_PROMETHEUS = {"job", "instance"}
METRIC = r"\b(?:sedge|process)_[a-z_]+"


def queries():
    """(expression, legend) of every panel and variable."""
    for panel in DASHBOARD["panels"]:
        assert panel["targets"], panel["title"]
        yield from ((target["expr"], target["legendFormat"]) for target in panel["targets"])
    yield from ((each["query"], "") for each in DASHBOARD["templating"]["list"] if each["type"] == "query")


def labels_by_metric(mesh):
    found = {}
    for series in (series for node in mesh.nodes for series in node.metrics()):
        found.setdefault(series.partition("{")[0], set(ADDED_BY_PROMETHEUS)).update(re.findall(r'(\w+)="', series))
    return found


def test_the_queries_fit_the_metrics(new_node):
    mesh = Mesh(new_node, 2).start()
    mesh.create_topic("t", replicas=2)
    with Client(mesh.nodes[0]) as client:
        client.produce("t", b"one")
    Sedge(*mesh.nodes).run("consume", "t", "-g", "g", "-e")
    Sedge(*mesh.nodes).run("topic", "create", "t", ok=False)
    used = {name for expression, _ in queries() for name in re.findall(METRIC, expression)}
    assert len(used) >= 20
    wait_until(lambda: used <= labels_by_metric(mesh).keys(), f"the metrics {sorted(used)}")

    labels = labels_by_metric(mesh)
    variables = {each["name"] for each in DASHBOARD["templating"]["list"]} | {"__rate_interval"}
    for expression, legend in queries():
        names = re.findall(METRIC, expression)
        grouped = set(re.findall(r"\w+", " ".join(re.findall(r"by \((.*?)\)", expression))))
        selected = set(re.findall(r'(\w+)=~?"', expression))
        in_legend = set(re.findall(r"{{(\w+)}}", legend))
        assert names, expression
        assert all(grouped | selected | in_legend <= labels[name] for name in names), expression
        assert not grouped or in_legend <= grouped, expression
        counted = re.findall(rf"(?:rate|increase)\(({METRIC})", expression)
        assert counted == [name for name in names if name.endswith("_total")], expression
        assert set(re.findall(r"\$(\w+)", expression)) <= variables, expression
