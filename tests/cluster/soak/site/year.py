"""One run: the estate begins on the last release, is upgraded, and goes through the procedures that the seed draws."""

import faulthandler
import random
import re
import subprocess
import time
from pathlib import Path

from ..figures import Row
from .estate import Estate
from .procedures import PROCEDURES, Operator

PLANTS = {"lost": "the hub lacks 1 ", "repeated_command": "gets command 0 twice"}
PLANTED_PATIENCE_S = 15
STUCK_S = 400


def released_sedged():
    command = [Path(__file__).resolve().parents[4] / "scripts/build_release"]
    return Path(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()) / "sedged"


def plant(estate, bug):
    """Returns what the model has found."""
    estate.patience_s = PLANTED_PATIENCE_S
    try:
        if bug == "lost":
            stream = estate.sites[0].streams[0]
            stream.acknowledge(stream.take())
        else:
            estate.hub.sedge.run("produce", "commands", "-K", "=", stdin=b"cmd/door=0\n")
        estate.send_down()
        estate.check()
    except AssertionError as failure:
        return str(failure)
    return "nothing"


def operate(estate, options, done):
    """Each procedure comes once before any comes again."""
    ends, operator, deck, draw = time.monotonic() + options.seconds, Operator(estate), [], estate.draw
    for place in draw.sample(estate.places(), len(estate.places())):
        place.upgrade()
        estate.send_down()
    estate.begin_to_share()
    estate.check()
    while time.monotonic() < ends:
        deck = deck or draw.sample(options.only or PROCEDURES, len(options.only or PROCEDURES))
        done.append(deck.pop())
        print(f"        seed {options.seed}, {time.strftime('%T')}: {done[-1]}", flush=True)
        if not options.hold:
            faulthandler.dump_traceback_later(STUCK_S)  # says where a run hangs
        getattr(operator, done[-1])()
        estate.send_down()
        if draw.random() < 0.4:
            estate.check()


def site(nodes, options):
    work, limit = f"site, seed {options.seed}", "nothing lost, doubled or reordered, and green again"
    estate, done = Estate(nodes, released_sedged(), random.Random(options.seed)), []
    try:
        estate.send_down()
        estate.check()
        if options.plant:
            found = plant(estate, options.plant)
            return [Row(f"site, {options.plant}", found, "found", bool(re.search(PLANTS[options.plant], found)))]
        operate(estate, options, done)
        estate.send_down()
        estate.check()
    except AssertionError as failure:
        if options.hold:
            input(
                f"{failure}\n{[node.command() for node in nodes.made if node.running()]}\nPress Enter to end the nodes"
            )
        return [Row(work, str(failure), limit, False)]
    finally:
        estate.stop()
        faulthandler.cancel_dump_traceback_later()
    records = sum(len(stream.acknowledged()) for each in estate.sites for stream in each.streams)
    return [Row(work, f"{len(done)} procedures, {records} records", limit, True)]


WORK = {"site": site}
