"""500 sites enrol at a hub of three with one invitation, and are all back within a minute of its restart. The hub
misses none of them after its own outage, and exactly those 20 that are then killed.

A mesh takes 64 links, so a few nodes stand for the sites. Each link has its own user, key and topic at the hub.
"""

import time
from concurrent.futures import ThreadPoolExecutor

from harness import Client, Keys, Mesh, Sedge, wait_until
from link_support import stored_count, write

from .figures import Row

SITES, LINKS_PER_NODE = 500, 60  # so the last node has 20
WITHIN_S = 30
TOPIC = "readings"
ENROL_LIMIT_S, RETURN_LIMIT_S = 600, 60


def create_links(node, invitation, users):
    for user in users:
        options = ["--invitation", invitation, "--user", user, "--push", TOPIC, "--as", user + ".{topic}"]
        Sedge(node).run("link", "create", user, *options, "--keep-alive", "10s", "--no-wait")


def seconds_until_stored(hub, users, count, began):
    """Waits until each user's topic has so many records, and checks that none has more."""
    with Client(hub) as client:
        for user in users:
            topic = f"{user}.{TOPIC}"
            wait_until(lambda topic=topic: stored_count(client, topic) >= count, topic, ENROL_LIMIT_S)
        took_s = time.monotonic() - began
        for user in users:
            stored = wait_until(lambda user=user: stored_count(client, f"{user}.{TOPIC}"), f"the topic of {user}")
            assert stored == count, f"the topic of {user} has {stored} records, not {count}"
    return took_s


def missed_by(node):
    return {each["subject"] for each in Sedge(node).health()["problems"] if each["kind"] == "site_silent"}


def missed_during(hub, seconds):
    """The sites that any node has named at any time."""
    missed, end = set(), time.monotonic() + seconds

    def is_over():
        missed.update(*map(missed_by, hub.nodes))
        return time.monotonic() > end

    wait_until(is_over, "the watch ends", seconds + RETURN_LIMIT_S)
    return missed


def memory_of(hub):
    def megabytes(field):
        return ", ".join(f"{node.memory_kb(field) / 1_000:.0f}" for node in hub.nodes)

    return f"the hub's nodes have {megabytes('RssAnon')} MB of anonymous memory, and {megabytes('VmRSS')} MB resident"


def enrolled(nodes, _options):
    hub = Mesh(nodes.make, 3, keys=nodes.keys or Keys(nodes.folder / "hub-keys")).start()
    admin, invitation = Sedge(*hub.nodes), nodes.folder / "fleet.invitation"
    admin.run("invite", "create", "fleet", "--uses", SITES, "--allow", "manage:{user}.*", "--out", invitation)
    users = [f"site{number:03}" for number in range(SITES)]
    shares = [users[first : first + LINKS_PER_NODE] for first in range(0, SITES, LINKS_PER_NODE)]
    sites = [nodes.make(f"sites{number}", options=["--segment-bytes", "16MB"]).start() for number in range(len(shares))]
    for site in sites:
        write(site, TOPIC, [b"before"])
    idle = memory_of(hub)

    # All sites find the hub at the same time.
    for node in hub.nodes:
        node.stop()
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(create_links, sites, [invitation] * len(sites), shares))
    enrol_s = seconds_until_stored(hub.nodes[0], users, 1, start_all(hub))
    loaded = memory_of(hub)
    admin.run("site", "expect", "*", "--within", f"{WITHIN_S}s")
    wrongly_missed = missed_during(hub, 5)

    for node in hub.nodes:
        node.kill()
    for site in sites:
        write(site, TOPIC, [b"meanwhile"])
    outage_ends = time.monotonic() + WITHIN_S + 5
    wait_until(lambda: time.monotonic() > outage_ends, "the outage is longer than the expectation", 2 * WITHIN_S)
    began = start_all(hub)
    wrongly_missed |= missed_during(hub, 0)
    return_s = seconds_until_stored(hub.nodes[0], users, 2, began)
    wrongly_missed |= missed_during(hub, WITHIN_S)
    sites[-1].kill()
    killed = set(shares[-1])
    missed = missed_during(hub, WITHIN_S + 10)
    is_exact = missed == killed and all(missed_by(node) == killed for node in hub.nodes)
    used = admin.json("invite", "list")["invitations"][0]["used"]

    enrolment = f"{SITES} sites enrol and push within {enrol_s:.1f} s, and take {used} uses; {loaded}; before, {idle}"
    restart = f"all push again {return_s:.1f} s after the killed hub starts; {memory_of(hub)}"
    return [
        Row("enrolled", enrolment, "one use each", used == SITES),
        Row("enrolled", restart, f"{RETURN_LIMIT_S} s", return_s <= RETURN_LIMIT_S),
        Row("enrolled", f"the hub misses {len(wrongly_missed)} sites after its outage", "none", not wrongly_missed),
        Row("enrolled", f"{len(killed)} sites are killed, and the hub names {len(missed)}", "exactly those", is_exact),
    ]


def start_all(hub):
    """Returns the time at which the processes began."""
    began = time.monotonic()
    for node in hub.nodes:
        node.spawn()
    for node in hub.nodes:
        node.wait_ready()
    return began


WORK = {"enrolled": enrolled}
