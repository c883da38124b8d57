"""Other systems that the sites push to and pull from: one node's Kafka port, and its MQTT port."""

from collections import defaultdict

from harness.node import BIN
from kafka_support import kafka_address
from mqtt_support import Device, mqtt_address

from .place import Place
from .streams import SENSORS, UPWARD, check_once, first_lacking
from .waiting import settle


class Cloud:
    def __init__(self, estate):
        self.estate, self.place = estate, Place(estate.made, "cloud", 1, BIN / "sedged")
        self.node = self.place.nodes[0]
        self.dropped = defaultdict(set)  # for each stream
        self.plans, self.notes = [], 0
        self.place.sedge.run("topic", "create", "plans")
        for site in estate.sites:
            for topic in UPWARD:
                self.place.sedge.run("topic", "create", f"{site.name}.{topic}", "-p", 2)

    def link(self, site):
        def create(name, remote, *options):
            words = ["link", "create", name, "--remote", remote, "--push", "telemetry*", *options]
            site.place.sedge.run(*words, "--keep-until-sent", "--no-wait", "--replace")

        kafka = f"kafka://{kafka_address(self.node)}"
        create("kafka", kafka, "--push", "events", "--as", site.name + ".{topic}")
        site.place.sedge.run("link", "create", "plans", "--remote", kafka, "--pull", "plans", "--no-wait", "--replace")
        create(
            "mqtt", "mqtt://{}:{}".format(*mqtt_address(self.node)), "--as", f"tele/{site.name}/", "--pull", "note/#"
        )

    def send_down(self):
        self.plans.append(str(len(self.plans)))
        self.place.sedge.run("produce", "plans", stdin=self.plans[-1].encode())

    def check_pulls(self, site):
        """The site has each of Kafka's records once, and hears the MQTT broker.

        A broker does not send again what a site has lost with its disk, so only new messages are owed."""

        def difference():
            stored = [each["value"] for each in site.place.records("plans")]
            return stored != self.plans and f"{site.name} has the plans {stored} of {len(self.plans)}"

        def silence():
            device = Device().connect(self.node)
            device.publish("note/check", str(self.notes))
            device.disconnect()
            heard = [each["value"] for each in site.place.records("mqtt")]
            return str(self.notes) not in heard and f"{site.name} does not hear the broker; {site.place.problems()}"

        settle(difference, self.estate.patience_s)
        self.notes += 1
        settle(silence, self.estate.patience_s)

    def forgive_unsent(self, streams, checked):
        """The site has dropped a topic. `checked` has the records of each stream that had arrived before."""
        for stream in streams:
            self.dropped[stream] |= set(range(stream.sent)) - checked[stream]

    def check_readings(self, site, owed):
        """Kafka has each record once, and the MQTT broker each message at least once."""
        owed, logs = {stream: numbers - self.dropped[stream] for stream, numbers in owed.items()}, []
        published = {each: owed[each] for each in owed if each.name == "mqtt" or each.name not in SENSORS}

        def missing():
            logs[:] = self.place.logs(f"{site.name}.{topic}" for topic in UPWARD).values()
            heard = [each["value"] for each in self.place.records("telemetry") if f"/{site.name}/" in each["key"]]
            lack = first_lacking("Kafka", site.name, owed, logs)
            lack = lack or first_lacking("the MQTT broker", site.name, published, [heard])
            return lack and f"{lack}; {site.place.problems()}"

        settle(missing, self.estate.patience_s)
        check_once("Kafka", site.name, logs)  # several of a site's partitions share one there, in no common order
