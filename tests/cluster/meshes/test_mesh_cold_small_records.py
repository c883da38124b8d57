"""A log of many small commits that is in nobody's memory any more: it is read through any node, and a new follower gets all of it."""

import shutil

from harness import Client, Mesh, Sedge, wait_until

RECORDS = 700  # each synced by itself; more than a message may have frames, many times


def test_many_small_commits_are_read_and_copied_from_the_disk(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", min_insync="2")
    with Client(mesh.leader("t")) as client:
        for number in range(RECORDS):
            client.produce("t", b"%d" % number)

    for node in mesh.nodes:
        node.kill()
    emptied = mesh.nodes[-1]
    shutil.rmtree(emptied.data)
    for node in mesh.nodes[:-1]:
        node.spawn()
    for node in mesh.nodes[:-1]:
        node.wait_ready()
    emptied.start()
    # Until a leader is elected, the ISR still names the erased log.
    for node in mesh.nodes:
        Sedge(node).run("cluster", "wait")
    assert mesh.check_replicas_equal("t") == RECORDS

    leader = mesh.leader("t")
    for node in mesh.nodes:
        with Client(node) as client:
            frames = client.request("fetch", topic="t", partition=0, offset=0, max_bytes=1 << 20).bodies
            assert 0 < len(frames) < 64, f"{len(frames)} frames through {node.options[1]}, the leader being {leader.options[1]}"
            read = wait_until(lambda: client.fetch_all("t"), "records")
            assert [value for _, _, value in read] == [b"%d" % number for number in range(RECORDS)]
