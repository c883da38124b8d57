"""Forty secured sites are made from one file. One is replaced, one restored and one grown, while the manual's loaders
and their databases are killed. Each reading is in each database once, and no device gets a command twice."""

import contextlib
import json
import random
import subprocess
import time

from harness import wait_until
from harness.examples import ROOT
from harness.profiles import ProfileSite, write_site_file

from .databases import InfluxDb, PostgreSql
from .figures import Row

SITES, READINGS_AT_ONCE = 40, 25
AWKWARD = 'a "b", c=d\\ é'


class Fleet:
    def __init__(self, nodes):
        self.folder = nodes.folder
        self.hub = ProfileSite(nodes.make, self.folder / "hub")
        self.sites = [ProfileSite(nodes.make, self.folder / f"site{number:02}") for number in range(SITES)]
        self.sent, self.rounds = [], 0
        self.commands = {site.name: [] for site in self.sites}

    def apply(self, more=""):
        """Returns the number of changes."""
        file = write_site_file(self.folder, more)
        for site in self.sites:
            self.hub.add_site(site)
        return sum(len(site.json("apply", file)["changes"]) for site in self.sites)

    def subscribe(self, site):
        site.mqtt("sub", "pump", "-c", "-t", "cmd/pump", "-E")

    def work(self, between):
        """Each site sends readings, and its pump gets one command."""
        self.rounds += 1
        for site in self.sites:
            values = [AWKWARD, *(str(len(self.sent) + number) for number in range(READINGS_AT_ONCE - 1))]
            site.mqtt("pub", "boiler", "-t", "plant/boiler/a, b=c", "-l", stdin="\n".join(values) + "\n")
            self.sent += [(site.name, "plant/boiler/a, b=c", each) for each in values]
            self.hub.run("mqtt", "publish", f"{site.name}/cmd/pump", self.rounds, "--wait")
            between()
            self.commands[site.name] += site.mqtt("sub", "pump", "-c", "-t", "cmd/pump", "-C", "1")
        wait_until(lambda: len(self.at_hub()) >= len(self.sent), "the hub has all readings")
        wait_until(self.has_no_backlog, "all sites have reported that")

    def has_no_backlog(self):
        return all(each["lag_records"] == 0 for each in self.hub.json("site", "list")["sites"])

    def at_hub(self):
        records = map(json.loads, self.hub.lines("--json", "consume", "sites.up", "-e"))
        return sorted((*each["key"].split("/", 1), each["value"], each["timestamp_ms"]) for each in records)

    def replace_box(self, site, backup=None):
        [(host, box)] = site.boxes.items()
        box.kill()
        site.new_box(host).wait_ready()
        if backup:
            site.run("restore", backup)
        site.run("apply", self.folder / "site.toml")
        site.run("site", "join", site.folder / "ticket")
        if not backup:
            self.subscribe(site)


def fleet(nodes, options):
    subprocess.run([ROOT / "scripts/setup", "--databases"], check=True)
    made, draw = Fleet(nodes), random.Random(options.seed)
    began = time.monotonic()
    first = made.apply()
    took_s = time.monotonic() - began
    changes = (made.apply(), made.apply('retention = "30d"'))
    for site in made.sites:
        made.subscribe(site)
    replaced, restored, grown = made.sites[:3]
    with contextlib.closing(PostgreSql(made.hub)) as postgresql, contextlib.closing(InfluxDb(made.hub)) as influxdb:
        kills = 0

        def kill_at_random():
            nonlocal kills
            for each in (postgresql, influxdb):
                if draw.random() < 0.2:
                    each.kill(draw.choice(["loader", "loader", "loader", "server"]))
                    kills += 1
                each.keep_running()

        influxdb.wait_for_database()
        made.work(kill_at_random)
        restored.run("backup", nodes.folder / "backup")
        made.work(kill_at_random)
        made.replace_box(replaced)
        made.replace_box(restored, nodes.folder / "backup")
        grown.grow(2)
        made.work(kill_at_random)
        stored = made.at_hub()
        rows = {each.name: each.wait_for_rows(len(stored)) for each in (postgresql, influxdb)}
    wrong = {name: got for name, got in made.commands.items() if got != ["1", "2", "3"]}
    return [
        Row("apply", f"{first} changes in {took_s:.0f} s, then {changes}", f"(0, {SITES})", changes == (0, SITES)),
        Row(
            "readings",
            f"{len(stored)} at the hub",
            f"the {len(made.sent)} that were sent",
            [each[:3] for each in stored] == sorted(made.sent),
        ),
        *(
            Row(name, f"{len(got)} rows, after {kills} kills in all", "each reading once, with its time", got == stored)
            for name, got in rows.items()
        ),
        Row("commands", f"wrong at {wrong or 'no site'}", "each once", not wrong),
    ]


WORK = {"fleet": fleet}
