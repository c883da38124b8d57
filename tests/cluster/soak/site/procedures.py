"""The manual's procedures, and the faults between them. The sites' writers go on meanwhile."""

import shutil
import signal
from contextlib import contextmanager

from harness import Keys, Sedge, wait_until

from .streams import Stream, Writer
from .waiting import settle


class Operator:
    """Each public method is one procedure."""

    def __init__(self, estate):
        self.estate, self.hub, self.draw = estate, estate.hub, estate.draw
        self.count = 0

    def _site(self, single=False):
        return self.draw.choice([each for each in self.estate.sites if not single or len(each.place.nodes) == 1])

    def _mesh(self):
        return self.draw.choice([each for each in self.estate.places() if len(each.nodes) > 1])

    def _name(self, kind):
        self.count += 1
        return f"{kind}{self.count}"

    def _folder(self):
        return self.estate.made.folder / self._name("folder")

    def _let_writers_work(self, most=120):
        """Together they try about 60 records in a second."""

        def tried():
            return sum(stream.sent for site in self.estate.sites for stream in site.streams)

        goal = tried() + self.draw.randint(20, most)
        wait_until(lambda: tried() >= goal, "the writers go on")

    def _link_all(self):
        for site in self.estate.sites:
            site.link()

    @contextmanager
    def _paused(self, nodes):
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for node in nodes:
                node.process.send_signal(signal.SIGCONT)

    @contextmanager
    def _losing_the_disks(self, site):
        """What the site acknowledges from here on may go with its disks, until the block ends."""
        streams = site.streams + ([site.jobs.stream] if site.jobs else [])
        starts = {stream: stream.acknowledged() for stream in streams}
        yield
        for stream, safe in starts.items():
            stream.forgiven |= set(range(stream.sent)) - safe

    # --- Faults ---

    def kill_a_node(self):
        node = self.draw.choice(self.draw.choice(self.estate.places()).nodes)
        node.kill()
        self._let_writers_work(250)
        node.start()

    def kill_the_cloud(self):
        self.estate.cloud.place.kill()
        self._let_writers_work(250)
        self.estate.cloud.place.start_all()

    def kill_a_whole_mesh(self):
        mesh = self._mesh()
        mesh.kill()
        self._let_writers_work()
        mesh.start_all()

    def pause_a_node(self):
        with self._paused([self.draw.choice(self._mesh().nodes)]):
            self._let_writers_work(300)

    def lose_a_majority(self):
        lost = self.draw.sample(self._mesh().nodes, 2)
        for node in lost:
            node.kill()
        self._let_writers_work(300)
        for node in lost:
            node.spawn()
        for node in lost:
            node.wait_ready()

    def fill_a_disk_budget(self):
        place = self.draw.choice(self.estate.places())
        place.sedge.run("topic", "create", "scratch", "-r", len(place.nodes))
        impatient = Sedge(*place.nodes, timeout="2s")
        megabytes = b"".join(self.draw.randbytes(50_000).hex().encode() + b"\n" for _ in range(100))

        def has_space():
            impatient.run("produce", "scratch", stdin=megabytes, ok=False)
            return not place.sedge.advice("disk_full") and f"the budget of {place.name} is never used up"

        settle(has_space, self.estate.patience_s)
        self._let_writers_work()
        place.sedge.run("topic", "delete", "scratch")
        settle(lambda: [each for each in place.nodes if Sedge(each).advice("disk_full")], self.estate.patience_s)

    # --- Nodes and keys ---

    def restart_node_by_node(self):
        self._mesh().roll()

    def grow_and_shrink(self):
        mesh = self._mesh()
        old = self.draw.choice(mesh.nodes)
        mesh.nodes.append(mesh.join(mesh.new_node(), mesh.nodes).start())
        mesh.wait_together()
        mesh.sedge.run("cluster", "rebalance")
        mesh.sedge.run("node", "drain", old.options[1])
        mesh.nodes.remove(old)
        mesh.sedge.run("node", "remove", old.options[1])
        assert old.wait_end() == 0
        for node in mesh.nodes:
            mesh.join(node, mesh.nodes)
        self._link_all()

    def replace_a_disk(self):
        mesh = self._mesh()
        mesh.sedge.run("cluster", "wait")
        node = self.draw.choice(mesh.nodes)
        node.kill()
        shutil.rmtree(node.data)
        Sedge(node.start()).run("cluster", "wait")

    def rotate_a_site_key(self):
        site = self._site()
        site.keys = self.hub.keys.as_user(self._name("key"))
        self.hub.sedge.run("user", "alter", site.name, "--public-key", site.keys.identity.public_file)
        site.link()

    def rotate_the_hub_key(self):
        old, folder = self.hub.keys, self._folder()
        shutil.copytree(old.folder, folder, ignore=shutil.ignore_patterns("mesh.*"))
        self.hub.keys = Keys(folder)

        def add_key(node):
            node.keys = self.hub.keys
            node.options += ["--previous-mesh-secret", str(old.mesh.secret_file)]

        def drop_key(node):
            at = node.options.index("--previous-mesh-secret")
            del node.options[at : at + 2]

        self.hub.roll(add_key)
        for site in self.estate.sites:
            site.keys = self.hub.keys.as_user(site.keys.identity.public_file.stem)
        self._link_all()
        self.hub.roll(drop_key)

    # --- Topics, rules and links ---

    def add_partitions(self):
        place, topic = self._site().place, self.draw.choice(["telemetry", "events"])
        place.sedge.run("topic", "alter", topic, f"partitions={min(place.partitions(topic) + 1, 6)}")

    def change_a_rule(self):
        change = self.draw.choice(
            [("add", "tele/#", "telemetry2"), ("add", "tele/1", "telemetry"), ("remove", "tele/#")]
        )
        for site in self.draw.sample(self.estate.sites, 2):
            site.place.sedge.run("mqtt", "rule", *change)

    def recreate_the_links(self):
        site = self._site()
        for name in ("up", "down", "kafka", "plans", "mqtt"):
            site.place.sedge.run("link", "delete", name)
        self._let_writers_work()
        site.link()

    def compact_the_settings(self):
        for topic in ("settings", "shared"):
            self.draw.choice(self.estate.places()).sedge.run("topic", "compact", topic)

    def _drop_events(self, site, drop):
        """Whatever was unsent is gone, and health must say so."""
        streams = site.streams[1:3]
        checked = site.check_readings()
        with self._paused(self.hub.nodes):
            self._let_writers_work()
            drop()
        self.estate.cloud.forgive_unsent(streams, checked)
        owed = {stream: stream.owed() for stream in streams}
        marks = set()
        for partition in range(site.place.partitions("events")):
            marks.add(mark := f"{self._name('mark')}-0")
            site.place.sedge.run("produce", "events", "-p", partition, stdin=mark.encode())
        settle(lambda: marks.difference(*site.at_hub()), self.estate.patience_s)
        logs, site.has_dropped = site.at_hub(), True
        for stream, numbers in owed.items():
            if lost := numbers.difference(*map(stream.numbers_in, logs)):
                site.place.wait_for_problem("link_gap", self.estate.patience_s)
                stream.forgiven |= lost

    def purge_a_topic(self):
        site = self._site()
        self._drop_events(site, lambda: site.place.sedge.run("topic", "purge", "events"))

    def recreate_a_topic(self):
        site = self._site()
        self._drop_events(site, lambda: (site.place.sedge.run("topic", "delete", "events"), site.create_events()))

    # --- Backups and copies ---

    def restore_a_site(self):
        site, backup = self._site(single=True), self._folder()
        with self._losing_the_disks(site):
            site.place.sedge.run("backup", backup)
            self._let_writers_work()
            site.place.kill()
        with site.writers_stopped():
            site.place.found()
            site.place.sedge.run("restore", backup)
        site.link()

    def restore_the_hub(self):
        backup, count = self._folder(), self.estate.shared.count
        self.hub.sedge.run("backup", backup)
        self.estate.send_down()
        self.estate.check()
        self.hub.kill()
        self.hub.found()
        self.hub.sedge.run("restore", backup)
        self.estate.shared.count = count

    def _put_back(self, place, copies):
        place.kill()
        for node, copy in copies.items():
            shutil.rmtree(node.data)
            copy.rename(node.data)

    def put_back_a_site_disk(self):
        site = self._site(single=True)
        heard = len(site.heard)
        with self._losing_the_disks(site):
            copies = site.place.copy_disks(self._folder())
            self.estate.send_down()
            self.estate.check()
            self._put_back(site.place, copies)
        site.may_repeat += len(site.heard) - heard
        site.place.start_all()

    def put_back_one_disk_of_a_mesh(self):
        mesh = self._mesh()
        node = self.draw.choice(mesh.nodes)
        assert node.stop() == 0
        copy = shutil.copytree(node.data, self._folder())
        Sedge(node.start()).run("cluster", "wait")
        self.estate.send_down()
        self._let_writers_work()
        node.kill()
        shutil.rmtree(node.data)
        copy.rename(node.data)
        Sedge(node.start()).run("cluster", "wait")

    def clone_an_image(self):
        site = self._site(single=True)
        original = site.place.nodes[0]
        clone, stream = site.place.new_node(original.options[1]), Stream(self._name("clone"))
        site.place.copy_disks(self._folder())[original].rename(clone.data)
        site.streams.append(stream)
        for has_identity in (False, True):
            if has_identity:
                assert clone.run_to_end("--new-identity").returncode == 0
            writer = Writer("mqtt", stream, lambda: [clone])
            clone.start()
            site.check_flowing([stream])
            self._let_writers_work()
            site.check_readings()
            if not has_identity:
                self.hub.wait_for_problem("copy_cloned", self.estate.patience_s)
            writer.stop()
            site.check_readings()
            assert clone.stop() == 0
        shutil.rmtree(clone.data)


PROCEDURES = sorted(name for name in vars(Operator) if not name.startswith("_"))
