"""FAULTS 1 on a file system of the kernel's own, which keeps back everything that a sync did not ask for: other parts of the same file, too."""

from harness import Client, Load, check_nothing_lost


def test_power_loss_on_ext4(cut_disk, new_node):
    node = new_node(data=cut_disk.path / "data", options=["--segment-bytes", "8MB"]).start()
    with Client(node) as client:
        client.create_topic("steady")
        client.create_topic("lazy", durability="os")
    loads = []
    # One at a time, many small ones, and large ones of which the next are written during a sync.
    for turn, (window, size_bytes) in enumerate([(1, 100), (200, 100), (32, 9_000), (8, 300_000), (1, 100), (200, 100)]):
        lazy = Load(node, "lazy", name=f"lazy{turn}", window=4).start()
        load = Load(node, "steady", name=f"load{turn}", window=window, size_bytes=size_bytes).start().wait_acknowledged(300)
        loads.append(load)
        # While ext4 shuts down, fdatasync can return 0 for data that is lost, so only earlier acknowledgements count.
        before_cut = load.acknowledged.copy()
        cut_disk.cut()
        node.wait_end()
        load.stop().acknowledged = before_cut
        lazy.stop()
        cut_disk.restore()
        node.start()
        with Client(node) as client:
            check_nothing_lost(client, *loads)
            assert client.request("cluster_health").fields["problems"] == []
    node.kill()
