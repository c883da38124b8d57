"""Unchanged ZeroMQ programs through nodes that stop in turn, and senders and workers under kills."""

import itertools
import threading
from collections import Counter

import zmq

from harness.plain import Sockets, add_entry

from ..site import Site
from ..zmq_programs import Cameras, Logger, Notebook, Radio, in_background, install, send_images_through_proxy

TIMEOUT_MS = 5_000


class Pipeline:
    """A REQ sender and two REQ workers begin at each node. After a time-out they open a socket to the next node."""

    def __init__(self, site):
        self.site, self.answered, self.jobs = site, [], []
        self.is_sent, self.is_done = threading.Event(), threading.Event()
        site.at_exit(self.is_done.set)
        site.at_exit(self.is_sent.set)
        site.create_topics("jobs")
        fronts, backs = [], []
        for node in site.mesh.nodes:
            name = node.data.name
            fronts.append(add_entry(node, f"in-{name}", "rep in", "--node", name, topic="jobs"))
            backs.append(add_entry(node, f"out-{name}", "rep", "--node", name, "-c", "group=workers", topic="jobs"))
        for first in range(len(fronts)):
            in_background(self._send, first, fronts[first:] + fronts[:first])
            for _ in range(2):
                in_background(self._work, backs[first:] + backs[:first])

    @staticmethod
    def _replies(addresses, request, end):
        for address in itertools.takewhile(lambda _: not end.is_set(), itertools.cycle(addresses)):
            with zmq.Context.instance().socket(zmq.REQ) as socket:
                socket.linger = 0
                socket.connect(address)
                while not end.is_set():
                    socket.send_multipart(request())
                    if not socket.poll(TIMEOUT_MS):
                        break
                    yield socket.recv_multipart()

    def _send(self, sender, addresses):
        number = 0

        def message():
            return [b"%d" % (number % 16), b"%d-%d" % (sender, number)]

        for reply in self._replies(addresses, message, self.is_sent):
            assert reply == [b"OK"]
            self.answered.append(message()[1])
            number += 1

    def _work(self, addresses):
        for _, job in self._replies(addresses, lambda: [b"next"], self.is_done):
            self.jobs.append(job)

    def work(self):
        goal = len(self.answered) + 1_000
        self.site.wait(lambda: len(self.answered) >= goal, "the senders go on")
        self.wait_for_jobs()

    def wait_for_jobs(self):
        owed = set(self.answered[:])
        self.site.wait(lambda: owed <= set(self.jobs[:]), "each answered message has been a job")

    def repeats(self):
        return sum(count - 1 for count in Counter(self.jobs[:]).values())


def run_real_programs(site):
    install()
    sockets = Sockets()
    site.at_exit(sockets.close)
    programs = [Notebook(site, sockets), Logger(site, sockets), Radio(site), Cameras(site)]
    site.at_exit(programs.clear)  # their sockets stay open
    for node in [None, *site.mesh.nodes]:
        if node:
            assert node.stop() == 0
            site.restart_killed_nodes()
        for program in programs:
            program.work()
    return ", ".join(program.check() for program in programs)


def run_under_kills(site):
    pipeline = Pipeline(site)
    pipeline.work()
    assert pipeline.repeats() == 0, "a job has run twice without a fault"
    for node in site.mesh.nodes:
        node.kill()
        pipeline.work()
        site.restart_killed_nodes()
    site.restart_all_nodes()
    pipeline.work()
    pipeline.is_sent.set()
    pipeline.wait_for_jobs()
    return f"{len(pipeline.answered)} answered messages became jobs under kills, {pipeline.repeats()} of them twice"


def run(site: Site) -> str:
    return f"{run_real_programs(site)}; {send_images_through_proxy(site)}; {run_under_kills(site)}"
