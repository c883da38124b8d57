"""Three nodes, replicas 3, acks=all, producers and consumers at work: the leader fails again and again, each time in the same way."""

import os
import signal
import subprocess
import threading
import time

from harness import FollowingLoad, FollowingReader, Mesh, Net, Sedge, check_log, network_missing
from harness.node import BIN

from .figures import Row, gaps_row, part

KILLED_LIMIT_S, SILENT_LIMIT_S, RESTART_LIMIT_S = 0.5, 1.5, 0.3
PRODUCERS = 2
GOES_ON_AFTER = 50  # records that tell that the work goes on
TOPIC = "steady"
NEW = BIN / "sedged"


class Work:
    """A mesh with a topic, and clients that work on it until finish()."""

    def __init__(self, nodes, net=None, program=None):
        self.mesh = Mesh(nodes.make, 3)
        for node in self.mesh.nodes:
            node.program = program or node.program
        if net:
            self.mesh.move_to(net)
        self.mesh.start()
        self.mesh.create_topic(TOPIC, min_insync="2")
        self.loads = [FollowingLoad(self.mesh, TOPIC, patience_s=0.06).start() for _ in range(PRODUCERS)]
        self.reader = FollowingReader(self.loads).start()
        self.wait_goes_on()

    def wait_goes_on(self):
        for load in self.loads:
            load.wait_acknowledged(GOES_ON_AFTER)

    def wait_healthy(self):
        self.mesh.wait_together()
        self.mesh.wait_in_sync(TOPIC, 3)
        self.wait_goes_on()

    def take_gap_s(self):
        return max(load.take_gap_s() for load in self.loads)

    def finish(self):
        """Reads everything back: live, and once more from the beginning. What was found, in words."""
        for load in self.loads:
            load.stop()
        self.reader.wait_complete().stop()
        count = check_log(self.mesh.nodes[0], self.loads)
        return f"{count} records read back once and in order"


def fail_again_and_again(nodes, options, strike, heal, net=None):
    """strike(mesh, leader) and heal(mesh, leader), options.rounds times. Returns the gaps, and in words what was found."""
    work = Work(nodes, net)
    gaps_s, healthy_after_s = [], []
    for _ in range(options.rounds):
        leader = work.mesh.leader(TOPIC)
        work.take_gap_s()
        strike(work.mesh, leader)
        work.wait_goes_on()
        gaps_s.append(work.take_gap_s())
        healed = time.monotonic()
        heal(work.mesh, leader)
        work.wait_healthy()
        healthy_after_s.append(time.monotonic() - healed)
    found = work.finish()
    return gaps_s, f"{found}, in sync again {part(healthy_after_s, 0.5):.1f} s after its return, at most {max(healthy_after_s):.1f} s"


def killed(nodes, options):
    gaps_s, found = fail_again_and_again(nodes, options, lambda _, leader: leader.kill(), lambda _, leader: leader.start())
    return [gaps_row(f"leader killed, {found}", gaps_s, KILLED_LIMIT_S)]


def stopped(nodes, options):
    gaps_s, found = fail_again_and_again(nodes, options, lambda _, leader: os.kill(leader.pid, signal.SIGSTOP),
                                        lambda _, leader: os.kill(leader.pid, signal.SIGCONT))
    return [gaps_row(f"leader stopped silently, {found}", gaps_s, SILENT_LIMIT_S)]


def on_links(nodes, options, what, strike, heal):
    reason = network_missing()
    if reason:
        raise SystemExit(f"soak: {reason}")
    net = Net(3)
    try:
        gaps_s, found = fail_again_and_again(nodes, options, lambda mesh, leader: strike(net, mesh.nodes.index(leader) + 1),
                                            lambda mesh, leader: heal(net, mesh.nodes.index(leader) + 1), net)
    finally:
        net.clean_up()
    return [gaps_row(f"{what}, {found}", gaps_s, SILENT_LIMIT_S)]


def cut(nodes, options):
    return on_links(nodes, options, "leader's link cut", Net.cut, Net.heal)


def muted(nodes, options):
    return on_links(nodes, options, "all that the leader sends lost", Net.mute, Net.unmute)


class Lines:
    """Lines for `sedge produce`, one after the other, until finish()."""

    def __init__(self, mesh):
        self.sent, self.over = 0, threading.Event()
        self.producer = Sedge(*mesh.nodes).spawn("produce", "lines", stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        self.thread = threading.Thread(target=self._feed, daemon=True)
        self.thread.start()

    def _feed(self):
        while not self.over.wait(0.001):
            self.producer.stdin.write(f"{self.sent}\n".encode())
            self.producer.stdin.flush()
            self.sent += 1

    def finish(self):
        """How many records failed, as sedge says."""
        self.over.set()
        self.thread.join()
        errors = self.producer.communicate()[1].decode()
        acknowledged = int(errors.splitlines()[-1].split()[0]) if self.producer.returncode == 0 else 0
        return self.sent - acknowledged


def restarted(nodes, options):
    """Each node in turn is asked to end and started again, as for an upgrade."""
    work = Work(nodes)
    work.mesh.create_topic("lines", min_insync="2")
    lines = Lines(work.mesh)
    gaps_s = []
    for _ in range(options.rounds):
        for node in work.mesh.nodes:
            work.take_gap_s()
            assert node.stop() == 0, "a clean end fails"
            node.start()
            work.wait_healthy()
            gaps_s.append(work.take_gap_s())
    failed = lines.finish()
    read = work.finish()
    return [gaps_row(f"rolling restart, {read}", gaps_s, RESTART_LIMIT_S),
            Row("rolling restart, sedge produce", f"{failed} of {lines.sent} records failed", "0", failed == 0)]


def upgraded(nodes, options):
    """Three nodes of an older build are replaced one after the other; in between, old and new ones lead and follow each other."""
    work = Work(nodes, program=options.old)
    gaps_s = []
    for node in work.mesh.nodes:
        work.take_gap_s()
        assert node.stop() == 0, "a clean end fails"
        node.program = NEW
        node.start()
        work.wait_healthy()
        leader = work.mesh.leader(TOPIC)  # whoever leads by now, another build takes over
        leader.kill()
        work.wait_goes_on()
        leader.start()
        work.wait_healthy()
        gaps_s.append(work.take_gap_s())
    found = work.finish()
    return [gaps_row(f"one build after another, {found}", gaps_s, KILLED_LIMIT_S)]


WORK = {"killed": killed, "stopped": stopped, "cut": cut, "muted": muted, "restarted": restarted, "upgraded": upgraded}
