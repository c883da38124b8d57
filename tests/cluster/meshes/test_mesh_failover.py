"""Three nodes, three replicas, acks=all: whatever happens to the leader, nothing acknowledged is lost and others go on."""

import os

from harness import Client, FollowingLoad, Mesh

ROUNDS = int(os.environ.get("SEDGE_FAILOVER_ROUNDS", "3"))


def start_load(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", min_insync="2")
    return mesh, FollowingLoad(mesh, "t").start().wait_acknowledged(50)


def test_leader_is_killed(new_node):
    mesh, load = start_load(new_node)
    gaps = []
    for _ in range(ROUNDS):
        leader = mesh.leader("t")
        load.take_gap_s()
        leader.kill()
        load.wait_acknowledged(50)
        gaps.append(load.take_gap_s())
        leader.start()
        mesh.wait_in_sync("t", 3)
    print(f"gaps when the leader is killed: {sorted(round(gap, 3) for gap in gaps)}")
    load.stop()
    load.check_alike(mesh.nodes)


def test_rolling_restart(new_node):
    mesh, load = start_load(new_node)
    gaps = []
    for node in mesh.nodes:
        load.take_gap_s()
        assert node.stop() == 0
        load.wait_acknowledged(50)
        gaps.append(load.take_gap_s())
        node.start()
        mesh.wait_in_sync("t", 3)
    print(f"gaps in a rolling restart: {sorted(round(gap, 3) for gap in gaps)}")
    load.stop()
    load.check_alike(mesh.nodes)


def test_all_nodes_are_killed_at_once(new_node):
    mesh, load = start_load(new_node)
    for node in mesh.nodes:
        node.kill()
    for node in mesh.nodes:
        node.spawn()
    for node in mesh.nodes:
        node.wait_ready()
    load.wait_acknowledged(50)
    mesh.wait_in_sync("t", 3)
    load.stop()
    with Client(mesh.nodes[2]) as client:
        assert client.request("cluster_health").fields["healthy"]
    load.check_alike(mesh.nodes)
