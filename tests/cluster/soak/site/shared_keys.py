"""What an upgraded estate does with keys: settings that all meshes write, orders by permission, and a counter."""

import json
import time

from harness import Sedge

from .waiting import settle

YEAR_MS = 365 * 86_400_000
SHOWN_RECORDS = 200
KEYS = ("alarm", "limit", "mode")


class SharedKeys:
    def __init__(self, estate):
        self.estate, self.hub, self.draw = estate, estate.hub, estate.draw
        self.count = 0
        self.hub.create_topic("shared", cleanup="compact")
        self.hub.create_topic("orders", retention="7d")
        self.hub.sedge.run("topic", "create", "counter", "-c", "cleanup=compact", "-c", "partitions_fixed=true")
        self.hub.sedge.run("kv", "put", "counter", "n", 0, "--if-absent")
        self.hub.sedge.run("acl", "allow", "*", "read", "--topic", "orders", "--key", "for/{user}/#")
        for operation in ("read", "write"):
            self.hub.sedge.run("acl", "allow", "*", operation, "--topic", "shared")

    def link(self, site, common):
        replicas = len(site.place.nodes)
        site.place.sedge.run("topic", "create", "shared", "-c", "cleanup=compact", "-r", replicas, "--if-not-exists")
        site.place.sedge.run(
            "link", "create", "both", *common, "--push", "shared", "--pull", "shared", "--pull", "orders"
        )

    def write(self):
        counted = self.hub.sedge.json("kv", "get", "counter", "n")
        assert int(counted["value"]) == self.count, f"the counter is at {counted['value']}, not at {self.count}"
        self.count += 1
        step = ["kv", "put", "counter", "n", self.count, "--if-offset", counted["offset"]]
        self.hub.sedge.run(*step)
        assert Sedge(self.draw.choice(self.hub.running())).run(*step, ok=False).returncode == 1, "a step passes twice"
        for place in self.estate.places():
            time_ms = time.time_ns() // 10**6 + self.draw.choice([-YEAR_MS, 0, 0, YEAR_MS])
            value = self.draw.choice([None, *[f"{place.name}-{self.count}"] * 4])
            record = {"key": self.draw.choice(KEYS), "value": value, "timestamp_ms": time_ms}
            place.sedge.run("produce", "shared", "--input", "json", stdin=json.dumps(record).encode())
        for site in self.estate.sites:
            self.hub.sedge.run("kv", "put", "orders", f"for/{site.name}/last", self.count)

    def show_logs(self):
        """A seed does not repeat a run's timing, so a failure must bring its own evidence."""
        for place in self.estate.places():
            print(place.name, place.sedge.json("topic", "describe", "shared"), place.problems())
            for record in place.records("shared")[-SHOWN_RECORDS:]:
                print(place.name, json.dumps(record), flush=True)

    def check(self):
        def difference():
            values = {place.name: place.sedge.lines("kv", "list", "shared") for place in self.estate.places()}
            if any(each != values["hub"] for each in values.values()):
                return f"the meshes disagree: {values}"
            for site in self.estate.sites:
                orders = site.place.sedge.run("kv", "list", "orders", ok=False).stdout.decode()
                if orders != f"for/{site.name}/last\t{self.count}\n":
                    return f"{site.name} has the orders {orders!r}"
            return None

        try:
            settle(difference, self.estate.patience_s)
        except AssertionError:
            self.show_logs()
            raise
        topic = f"{self.draw.choice(self.estate.sites).name}.events"
        times = sorted((records := self.hub.records(topic)), key=lambda each: each["timestamp_ms"])
        if len(times) > 1:
            first, end = (times[n]["timestamp_ms"] for n in sorted(self.draw.sample(range(len(times)), 2)))
            found = self.hub.sedge.lines("consume", topic, "-e", "--key", "1", "--from", first, "--to", end)
            wanted = {each["value"] for each in records if each["key"] == "1" and first <= each["timestamp_ms"] < end}
            known = {each["value"] for each in records}
            assert known.intersection(found) == wanted, f"a filtered read of {topic} differs from a full one"
