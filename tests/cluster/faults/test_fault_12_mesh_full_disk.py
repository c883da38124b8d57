"""FAULTS 12 in a mesh: a leader whose disk is full gives way to a node that has room, and comes back when there is room again."""

from harness import Client, FollowingLoad, Load, Mesh, wait_until


def test_full_leader_gives_way_and_comes_back(new_small_disk, new_node):
    small_disk = new_small_disk(64)
    mesh = Mesh(new_node, 3)
    full, other = mesh.nodes[0], mesh.nodes[1]
    full.data = small_disk.path / "data"
    full.options[full.options.index("16MB")] = "8MB"
    mesh.start()
    try:
        for topic in ("a", "b", "c"):  # each is led by another node
            mesh.create_topic(topic, min_insync="2")
            if mesh.leader(topic) is full:
                break
        load = FollowingLoad(mesh, topic).start().wait_acknowledged(50)
        fill = Load(other, topic, name="fill", size_bytes=32_000, window=16).start()
        wait_until(lambda: mesh.partition(topic, asked=other)["leader"] not in (None, "n1"), "another leader")
        wait_until(lambda: "n1" not in mesh.partition(topic, asked=other)["isr"], "the full node to leave the ISR")
        fill.wait_acknowledged(len(fill.acknowledged) + 100)
        assert "disk_full" not in fill.errors
        with Client(other) as client:
            problems = client.request("cluster_health").fields["problems"]
        assert any(each["kind"] == "disk_full" and each["subject"] == "n1" for each in problems)
        fill.stop()
        load.wait_acknowledged(50)

        small_disk.grow(1024)
        mesh.wait_in_sync(topic, 3)
        wait_until(lambda: mesh.partition(topic, asked=other)["leader"] == "n1", "the preferred leader again")
        load.wait_acknowledged(50).stop()
        load.check_alike(mesh.nodes)
    finally:
        full.kill()  # before the disk is unmounted
