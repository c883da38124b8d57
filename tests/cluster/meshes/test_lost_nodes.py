"""Nodes that are away for long: a forced quorum, reads on a node without its peers, and forgotten topic names."""

import json
from collections.abc import Callable

from harness import Client, Mesh, Node, Sedge, wait_until
from harness.churn import churn


def topics_of(sedge: Sedge) -> list[str]:
    return [line.split()[0] for line in sedge.lines("topic", "list")[1:]]


def test_the_survivor_of_two_goes_on_and_the_voter_is_fenced(new_node: Callable[..., Node]) -> None:
    mesh = Mesh(new_node, 2).start()
    voter, survivor = mesh.nodes
    at_voter, at_survivor = Sedge(voter), Sedge(survivor)
    mesh.wait_for_feature_level()
    mesh.create_topic("t", replicas=2, min_insync="1")
    mesh.create_topic("strict", replicas=2, min_insync="2")
    at_voter.run("produce", "t", stdin=b"both\n")
    refused = at_survivor.run("cluster", "force-quorum", "--accept-loss", ok=False)
    assert refused.returncode == 1 and b"a majority of the voters is alive" in refused.stderr

    survivor.kill()
    at_voter.run("produce", "t", stdin=b"only the voter\n")
    at_voter.run("topic", "create", "alone")
    at_voter.run("produce", "alone", stdin=b"unknown to the survivor\n")
    voter.kill()
    survivor.start()
    advice = wait_until(lambda: at_survivor.advice("waiting_for_voters"), "health gives advice")
    assert "sedge cluster force-quorum --accept-loss" in advice
    assert at_survivor.run("cluster", "force-quorum", ok=False).returncode == 2
    forced = at_survivor.json("cluster", "force-quorum", "--accept-loss")
    assert (forced["voters"], forced["fenced"]) == (["n2"], ["n1"])
    assert [(each["kind"], each["subject"]) for each in forced["problems"]] == [("min_insync", "strict")]
    at_survivor.run("produce", "t", stdin=b"the survivor\n")
    at_survivor.run("topic", "create", "after")

    voter.start()
    mesh.wait_in_sync("t", 2)
    wait_until(lambda: topics_of(at_voter) == ["after", "strict", "t"], "the fenced node has the survivor's topics")
    assert at_voter.lines("consume", "t", "-o", "0", "-e") == ["both", "the survivor"]
    mesh.check_replicas_equal("t")
    files = (voter.data / "cut-off").glob("*_committed.json")
    aside = {json.loads(line)["value"] for path in files for line in path.read_text().splitlines()}
    assert aside == {"only the voter", "unknown to the survivor"}
    assert [each["name"] for each in mesh.info(voter) if each["voter"]] == ["n2"]


def test_a_node_without_its_peers_serves_readers_of_the_nearest_replica(new_node: Callable[..., Node]) -> None:
    mesh = Mesh(new_node, 3, options=["--label", "site=here"]).start()
    mesh.create_topic("t")
    Sedge(*mesh.nodes).run("produce", "t", stdin=b"a\nb\nc\n")
    alone = next(node for node in mesh.nodes if node is not mesh.leader("t"))
    read = ("consume", "t", "-e", "--label", "site=here")
    with Client(alone) as client:
        fetch = {"topic": "t", "partition": 0, "offset": 2, "plain": True, "any_replica": True, "max_wait_ms": 30_000}
        assert client.request("fetch", **fetch).fields["records"]
    for node in mesh.nodes:
        if node is not alone:
            node.kill()
    assert Sedge(alone).lines(*read, "-o", "beginning") == ["a", "b", "c"]
    alone.stop()
    alone.start()
    assert Sedge(alone).lines(*read, "-o", "-2") == ["b", "c"]


def test_names_are_forgotten_while_a_node_is_dead(new_node: Callable[..., Node]) -> None:
    mesh = Mesh(new_node, 3).start()
    first, _, away = mesh.nodes
    mesh.wait_for_feature_level()
    for name in ("stays", "goes"):
        mesh.create_topic(name)
    away.kill()
    wait_until(lambda: any(each["state"] == "dead" for each in mesh.info(first)), "the death is known")
    Sedge(first).run("topic", "delete", "goes")
    churn(first, 250, replicas=2)
    for node in mesh.running():
        wait_until(lambda node=node: node.metric("sedge_registers") < 256, "the names are forgotten")
    away.start()
    mesh.wait_in_sync("stays", 3)
    for node in reversed(mesh.nodes):
        wait_until(lambda node=node: topics_of(Sedge(node)) == ["stays"], "only the living topic is left")
