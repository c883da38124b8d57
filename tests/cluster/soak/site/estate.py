"""A secured hub and its sites, with telemetry going up and commands and settings down, and what must arrive."""

import queue
from contextlib import contextmanager

from harness import Keys
from harness.users import add_user
from link_support import remote_options
from mqtt_support import V311, Device

from .cloud import Cloud
from .log_shipper import LogShipper
from .place import Place
from .plain_jobs import PlainJobs
from .shared_keys import SharedKeys
from .streams import KEYS, SENSORS, UPWARD, Stream, Writer, check_once, first_lacking
from .waiting import settle

SETTLE_S = 120


class Site:
    def __init__(self, place, estate):
        self.place, self.name, self.estate, hub = place, place.name, estate, estate.hub
        grants = [("manage", "topic", f"{self.name}.*"), ("read", "topic", "commands"), ("read", "topic", "settings")]
        self.keys = add_user(hub.nodes, self.name, grants)
        self.has_dropped = False
        self.shipper = self.jobs = None  # until the estate is upgraded
        self.heard = []
        self.may_repeat = 0  # so many commands: the site has gone back to a time before them
        self.create_events()
        self.door = Device(f"door-{self.name}", V311, expiry_s=3_600)
        self.door.connect(place.nodes[0]).subscribe("cmd/#", 2).disconnect()
        self.streams = [Stream(protocol) for protocol in SENSORS]
        self.panel = Panel(place, self.streams[0]) if len(place.nodes) > 1 else None
        self.link()
        self.writers = [Writer(stream.name, stream, lambda: place.nodes) for stream in self.streams]

    @contextmanager
    def writers_stopped(self):
        """A restore needs its topics empty."""
        for writer in self.writers:
            writer.stop()
        if self.shipper:
            self.shipper.stop()
        yield
        if self.shipper:
            self.shipper.start()
        self.writers = [Writer(each.protocol, each.stream, each.nodes) for each in self.writers]

    def create_events(self):
        self.place.sedge.run("topic", "create", "events", "-p", "2", "-r", len(self.place.nodes), "--if-not-exists")

    def link(self):
        remotes = ",".join(node.address for node in self.estate.hub.nodes)
        common = ["--remote", remotes, *remote_options(self.keys), "--no-wait", "--replace"]
        up = ["--push", "telemetry*", "--push", "events", "--as", self.name + ".{topic}", "--keep-until-sent"]
        self.place.sedge.run("link", "create", "up", *common, *up, "--push", "logs")
        self.place.sedge.run("link", "create", "down", *common, "--pull", "commands", "--pull", "settings")
        if self.estate.shared:
            self.estate.shared.link(self, common)
            self.estate.cloud.link(self)

    def at_hub(self):
        return list(self.estate.hub.logs(f"{self.name}.{topic}" for topic in UPWARD).values())

    def check_flowing(self, streams):
        counts = {stream: len(stream.acknowledged()) for stream in streams}

        def stuck():
            still = [each.name for each, count in counts.items() if len(each.acknowledged()) == count]
            return still and f"{self.name} acknowledges nothing of {still}"

        settle(stuck, self.estate.patience_s)

    def check_readings(self):
        """Returns the records of each stream that it has checked."""
        owed, logs = {stream: stream.owed() for stream in self.streams}, []

        def missing():
            logs[:] = self.at_hub()
            return first_lacking("the hub", self.name, owed, logs)

        settle(missing, self.estate.patience_s)
        check_once("the hub", self.name, logs)
        for stream, numbers in owed.items():
            for log in logs:
                order = [number for number in stream.numbers_in(log) if number in numbers]
                assert order == sorted(order), f"the hub has {stream.name} records of {self.name} out of order"
        if self.estate.cloud:
            self.estate.cloud.check_readings(self, owed)
        return owed

    def check_commands(self, node):
        commands = self.estate.commands
        assert self.door.connect(node).has_session, f"the door of {self.name} has lost its session"
        while commands and self.heard[-1:] != commands[-1:]:
            try:
                command = self.door.messages.get(timeout=self.estate.patience_s).payload.decode()
            except queue.Empty:
                raise AssertionError(f"the door of {self.name} lacks commands") from None
            if command in self.heard:
                self.may_repeat -= 1
                assert self.may_repeat >= 0, f"the door of {self.name} gets command {command} twice"
            else:
                self.heard.append(command)
        if self.heard != commands:
            stored = [each["value"] for each in self.place.records("commands")]
            raise AssertionError(
                f"the door of {self.name} has missed the commands {[n for n in commands if n not in self.heard]}, or "
                f"their order; the site lacks {[n for n in commands if n not in stored]}; {self.place.problems()}"
            )
        self.door.unsubscribe("nothing")  # the node has handled the acknowledgements before it
        self.door.disconnect()

    def check_settings(self):
        def difference():
            last = {each["key"]: each.get("value") for each in self.place.records("settings")}
            present = {key: value for key, value in last.items() if value is not None}
            return present != self.estate.settings and f"{self.name} has the settings {present}"

        settle(difference, self.estate.patience_s)


class Panel:
    """An MQTT subscriber at the site itself. QoS 1 lets it get a message again, but no new one behind a later one."""

    def __init__(self, place, stream):
        self.stream, self.seen, self.newest = stream, set(), {}
        self.device = Device("panel", expiry_s=3_600).connect(place.nodes[0]).subscribe("tele/#")

    def check(self, node, patience_s):
        owed = self.stream.owed()
        assert self.device.connect(node).has_session, "the panel has lost its session"
        while not owed <= self.seen:
            try:
                value = self.device.messages.get(timeout=patience_s).payload.decode()
            except queue.Empty:
                raise AssertionError(f"the panel lacks {self.stream.name}-{min(owed - self.seen)}") from None
            for number in set(self.stream.numbers_in([value])) - self.seen:
                assert number > self.newest.get(number % KEYS, -1), f"the panel goes back in time to {value}"
                self.newest[number % KEYS] = number
                self.seen.add(number)


class Estate:
    """Two sites of one node, and one of three."""

    def __init__(self, made, program, draw):
        self.made, self.draw, self.patience_s = made, draw, SETTLE_S
        self.hub = Place(made, "hub", 3, program, Keys(made.folder / "hub-keys"))
        self.hub.create_topic("commands")
        self.hub.create_topic("settings", cleanup="compact")
        self.commands, self.settings, self.sites = [], {}, []
        self.shared = self.cloud = None  # until the estate is upgraded
        for name, size in {"north": 1, "south": 1, "plant": 3}.items():
            self.sites.append(Site(Place(made, name, size, program), self))

    def places(self):
        return [self.hub, *(site.place for site in self.sites)]

    def begin_to_share(self):
        self.shared, self.cloud = SharedKeys(self), Cloud(self)
        for site in self.sites:
            site.shipper = LogShipper(site, self.made.folder)
            site.jobs = PlainJobs(site.place)
            site.link()
        self.shared.write()

    def send_down(self):
        if self.shared:
            self.shared.write()
            self.cloud.send_down()
        new = [str(len(self.commands) + number) for number in range(self.draw.randint(1, 5))]
        self.hub.sedge.run("produce", "commands", "-K", "=", stdin="".join(f"cmd/door={n}\n" for n in new).encode())
        self.commands += new
        key, value = f"limit{self.draw.randrange(5)}", self.draw.choice(["", new[0], new[0]])
        self.hub.sedge.run("produce", "settings", "-K", "=", "-Z", stdin=f"{key}={value}\n".encode())
        self.settings = {name: text for name, text in {**self.settings, key: value}.items() if text}

    def check(self):
        """All has arrived, once and in order, and every mesh has returned to green by itself."""
        for site in self.sites:
            site.check_flowing(site.streams[: len(SENSORS)])
            site.check_readings()
            site.check_commands(self.draw.choice(site.place.nodes))
            site.check_settings()
            if self.cloud:
                self.cloud.check_pulls(site)
                site.shipper.check(self.hub, self.patience_s)
                site.check_flowing([site.jobs.stream])
                site.jobs.check(self.patience_s)
            if site.panel:
                site.panel.check(self.draw.choice(site.place.nodes), self.patience_s)
        if self.shared:
            self.shared.check()
        # Nobody acknowledges the losses of a drop.
        allowed = {site.place: ["link_gap", "group_gap", "mqtt_gap"] * site.has_dropped for site in self.sites}
        allowed[self.hub] = ["copy_gap", "site_loss"] * any(site.has_dropped for site in self.sites)
        for place, kinds in allowed.items():

            def trouble(place=place, kinds=kinds):
                problems = place.problems(but=kinds)
                return problems and f"{place.name} is not healthy: {problems}"

            settle(trouble, self.patience_s)

    def stop(self):
        writers = [writer for site in self.sites for writer in (*site.writers, site.shipper, site.jobs) if writer]
        for writer in writers:
            writer.stopping.set()
        for writer in writers:
            writer.stop()
