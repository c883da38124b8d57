"""A third node that only votes: two with data go on when one of them dies."""

from harness import FollowingLoad, Mesh


def test_witness_votes_and_holds_no_data(new_node):
    mesh = Mesh(new_node, 3)
    witness = mesh.nodes[2]
    witness.options += ["--label", "witness=true"]
    mesh.start()
    mesh.create_topic("t", partitions=4, replicas=2, min_insync="1")
    for partition in range(4):
        assert sorted(mesh.partition("t", partition)["replicas"]) == ["n1", "n2"]
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(50)
    leader = mesh.leader("t")
    leader.kill()
    load.wait_acknowledged(50)
    leader.start()
    mesh.wait_in_sync("t", 2)
    load.stop()
    load.check_alike(mesh.nodes)
