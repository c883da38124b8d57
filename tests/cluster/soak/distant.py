"""Three nodes with the default configuration work over long, lossy links; then the leader of one partition dies."""

import time

from harness import FollowingLoad, Mesh
from harness.long_net import LongNet, long_network_missing
from harness.node import wait_until

from .figures import Row, part

ROUND_TRIP_S, LOSS = 0.4, 0.05
MAX_FALSE_CHANGES = 1
FAILOVER_LIMIT_S = 30
TOPIC, PARTITIONS = "far", 3  # each node leads one
CLIENT_PATIENCE_S = 10  # as libsedge's


def false_changes(mesh):
    """Every epoch after a partition's first, unless a leader began it by handing back to the preferred leader."""
    metrics = [node.metrics() for node in mesh.nodes]
    names = [f'sedge_partition_epoch{{topic="{TOPIC}",partition="{each}"}}' for each in range(PARTITIONS)]
    changes = sum(max(each[name] for each in metrics) - 1 for name in names)
    return int(changes - sum(each["sedge_handovers_total"] for each in metrics))


def work_steadily(mesh, net, loads, minutes):
    end = time.monotonic() + 60 * minutes
    wait_until(lambda: time.monotonic() >= end, "the end of the run", timeout_s=60 * minutes + 60)
    changes = false_changes(mesh)
    deaths = sum(node.log_path.read_text().count("node_dead") for node in mesh.nodes)
    latencies_s = [each for load in loads for each in load.take_latencies_s()]
    work = f"{minutes:g} min at {ROUND_TRIP_S * 1000:.0f} ms, {net.dropped} of {net.packets} packets lost"
    figures = (
        f"{changes} false changes of leader, {deaths} false reports of a death; {len(latencies_s)} batches, "
        f"median {part(latencies_s, 0.5):.2f} s, 99th {part(latencies_s, 0.99):.2f} s"
    )
    return Row(work, figures, f"{MAX_FALSE_CHANGES} false change", changes <= MAX_FALSE_CHANGES)


def fail_over(mesh, loads):
    leader = mesh.leader(TOPIC)
    survivor = next(node for node in mesh.nodes if node is not leader)
    leader.kill()
    began = time.monotonic()
    leads = f'sedge_partition_leads{{topic="{TOPIC}",partition="0"}}'
    wait_until(lambda: any(node.metric(leads) for node in mesh.running()), "a new leader")
    took_s = time.monotonic() - began
    for load in loads:
        load.wait_acknowledged(2 * load.records)
    count = sum(load.stop().check(survivor) for load in loads)
    work = f"leader killed on those links, {count} records read back once and in order"
    return Row(work, f"a new leader after {took_s:.1f} s", f"{FAILOVER_LIMIT_S} s", took_s <= FAILOVER_LIMIT_S)


def distant(nodes, options):
    if reason := long_network_missing():
        raise SystemExit(f"soak: {reason}")
    net = LongNet(3, ROUND_TRIP_S, LOSS)
    try:
        mesh = Mesh(nodes.make, 3).move_to(net).start()
        mesh.create_topic(TOPIC, partitions=PARTITIONS, min_insync="2")
        loads = [FollowingLoad(mesh, TOPIC, each, patience_s=CLIENT_PATIENCE_S).start() for each in range(PARTITIONS)]
        return [work_steadily(mesh, net, loads, options.minutes), fail_over(mesh, loads)]
    finally:
        net.clean_up()


WORK = {"distant": distant}
