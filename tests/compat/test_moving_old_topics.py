"""The topics and groups that a lone node of the first release has written move to a node that joins it."""

from harness import Mesh, Sedge, wait_until
from samples import VERSIONS, missing_from, read_contents, unpack


def test_all_that_the_first_release_stored_moves_to_a_new_node(tmp_path, new_node):
    expected = unpack(VERSIONS[0] / "node-killed.tar.xz", tmp_path)
    mesh = Mesh(new_node, 2, segment_bytes="8MB").start()
    sedge = Sedge(mesh.named("n2"))
    wait_until(lambda: sedge.run("node", "drain", "n1", ok=False).returncode == 0, "the first node to be drained")
    assert mesh.partition("__groups")["replicas"] == ["n2"]
    for topic in expected["topics"].values():
        for partition in topic["partitions"]:
            partition["replicas"] = ["n2"]
    assert missing_from(read_contents(mesh.named("n2")), expected) == []
