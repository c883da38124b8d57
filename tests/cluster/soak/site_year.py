"""`scripts/soak site`: an operator draws procedures and faults at random, while the model of estate.py is checked."""

import random
import shutil
import time

from harness import Sedge

from .estate import Estate
from .figures import Row


class Operator:
    def __init__(self, estate, draw):
        self.estate, self.draw = estate, draw
        self.copies = 0

    def _site(self, single=False):
        return self.draw.choice([each for each in self.estate.sites if not single or len(each.nodes) == 1])

    def _folder(self):
        self.copies += 1
        return self.estate.made.folder / f"copy-{self.copies}"

    def _copy_of(self, node):
        node.stop()
        copy = shutil.copytree(node.data, self._folder())
        node.start()
        return copy

    def kill_a_site_node(self):
        self.draw.choice(self._site().nodes).restart()

    def kill_a_hub_node(self):
        node = self.draw.choice(self.estate.hub.nodes)
        node.kill()
        self.estate.work(self.draw)
        node.start()

    def restart_the_hub(self):
        for node in self.estate.hub.nodes:
            Sedge(node).run("cluster", "wait")
            node.stop()
            node.start()

    def add_partitions(self):
        sedge = self._site().sedge
        count = len(sedge.json("topic", "describe", "telemetry")["partitions"])
        sedge.run("topic", "alter", "telemetry", f"partitions={min(count + 1, 6)}")

    def change_a_rule(self):
        self._site().sedge.run("mqtt", "rule", "add", "tele/#", self.draw.choice(["telemetry", "telemetry2"]))

    def recreate_the_links(self):
        site = self._site()
        for name in ("up", "down"):
            site.sedge.run("link", "delete", name)
        site.link()

    def restore_a_site(self):
        site, backup = self._site(single=True), self._folder()
        site.sedge.run("backup", backup)
        site.nodes[0].kill()
        site.nodes = [self.estate.new_node(site.nodes[0]).start()]
        site.sedge.run("restore", backup)
        site.link()

    def put_back_an_old_disk(self):
        site = self._site(single=True)
        node, heard = site.nodes[0], len(site.heard)
        older = self._copy_of(node)
        self.estate.work(self.draw)
        self.estate.check(self.draw)
        node.kill()
        shutil.rmtree(node.data)
        older.rename(node.data)
        site.may_repeat += len(site.heard) - heard
        node.start()

    def clone_an_image(self):
        site = self._site(single=True)
        clone = self.estate.new_node(site.nodes[0])
        self._copy_of(site.nodes[0]).rename(clone.data)
        for node in (clone.start(), site.nodes[0]):
            site.measure(node, 5)
            site.check_readings()
        clone.stop()
        assert clone.run_to_end("--new-identity").returncode == 0
        site.measure(clone.start(), 20)
        site.check_readings()
        clone.stop()


PROCEDURES = sorted(name for name in vars(Operator) if not name.startswith("_"))


def plant(estate, bug):
    """Does at the hub what a faulty link would."""
    hub, site = Sedge(*estate.hub.nodes), estate.sites[0]
    estate.hub.patience_s = 5
    if bug == "doubled":
        hub.run("produce", f"{site.name}.telemetry", "-p", "0", stdin=b"0\n")
    elif bug == "lost":
        site.readings.append(str(len(site.readings)))
    else:
        hub.run("produce", "commands", "-K", "=", stdin=b"cmd/door=0\n")


def run_year(nodes, seed, seconds, bug=None):
    """Returns the procedures that it has done. Each comes once before any comes again."""
    draw, estate, done = random.Random(seed), Estate(nodes), []
    operator, deck, ends = Operator(estate, draw), [], time.monotonic() + seconds
    estate.work(draw)
    if bug:
        estate.check(draw)
        plant(estate, bug)
    while time.monotonic() < ends and not bug:
        deck = deck or draw.sample(PROCEDURES, len(PROCEDURES))
        done.append(deck.pop())
        print(f"        seed {seed}: {done[-1]}", flush=True)
        getattr(operator, done[-1])()
        estate.work(draw)
        if draw.random() < 0.4:
            estate.check(draw)
    estate.work(draw)
    estate.check(draw)
    return done


def site(nodes, options):
    work, limit = f"site, seed {options.seed}", "nothing lost, doubled or reordered, and green again"
    try:
        done = run_year(nodes, options.seed, options.seconds, options.plant)
    except AssertionError as failure:
        return [Row(work, str(failure), limit, False)]
    return [Row(work, f"{len(done)} procedures", limit, True)]


WORK = {"site": site}
