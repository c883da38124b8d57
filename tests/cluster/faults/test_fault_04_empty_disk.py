"""FAULTS 4: a node comes back with its name and an empty disk while the ISR changes. It is not in sync before it has caught up."""

import os
import shutil
import signal

from harness import FollowingLoad, Mesh, wait_until


def test_empty_disk_while_another_replica_falls_behind(new_node):
    mesh = Mesh(new_node, 5).start()  # whoever is left can decide about the ISR
    mesh.create_topic("t", min_insync="2")
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(50)
    leader = mesh.leader("t")
    emptied, paused = (mesh.named(name) for name in mesh.partition("t")["replicas"] if mesh.named(name) is not leader)
    emptied.kill()
    shutil.rmtree(emptied.data)
    load.wait_acknowledged(200)
    if "--join" not in emptied.options:  # the founder has to be told where its mesh is
        emptied.options += ["--join", leader.address]
    os.kill(paused.pid, signal.SIGSTOP)
    try:
        wait_until(lambda: len(mesh.partition("t", asked=leader)["isr"]) == 1, "the leader to be the only one in sync")
        emptied.start()
        load.wait_acknowledged(50)  # two have to store each record
    finally:
        os.kill(paused.pid, signal.SIGCONT)
    mesh.wait_in_sync("t", 3)
    mesh.wait_together()  # a lost voter's place is taken by then
    leader.kill()
    load.wait_acknowledged(50)
    leader.start()
    mesh.wait_in_sync("t", 3)
    load.stop()
    load.check_alike(mesh.nodes)
