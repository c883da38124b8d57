"""The examples of the three delivery semantics copy one topic on three nodes, while processors and nodes are killed."""

import argparse
import contextlib
import functools
import itertools
import random
import threading
from collections import Counter
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from dataclasses import dataclass
from typing import Any

import sedge

from harness import Mesh, Nodes, wait_until
from harness.node import PATIENCE_S

from .figures import Row
from .processors import SOURCE, Processors

# Each example's promise, and the trace that faults must leave in its output if they have hit work in progress.
PROMISES = {
    "at_most_once": (["doubled"], "lost"),
    "at_least_once": (["lost"], "doubled"),
    "exactly_once": (["lost", "doubled"], "aborted"),
}
PARTITIONS = {SOURCE: 4, **dict.fromkeys(PROMISES, 2)}
BURST_RECORDS, BURST_EVERY_S = 20, 0.5


@dataclass
class Result:
    processors: Processors
    counts: dict[str, int]


def value_of(number: int) -> bytes:
    return b"record %d" % number


def feed(client: dict[str, Any], is_over: threading.Event) -> int:
    """Returns the number of records, all of which are acknowledged."""
    count = 0
    with sedge.Producer(**client) as producer:
        while not is_over.wait(BURST_EVERY_S):
            for number in range(count, count + BURST_RECORDS):
                producer.send(SOURCE, value_of(number), key=b"%d" % number)
            count += BURST_RECORDS
    return count


def kill_nodes(mesh: Mesh, is_over: threading.Event) -> int:
    """One at a time, and every other time the coordinator of the groups and transactions. Returns how many."""
    for kills in itertools.count():
        if is_over.wait(random.uniform(3, 6)):
            break
        victim = random.choice(mesh.nodes) if kills % 2 else mesh.leader("__groups")
        victim.kill()
        is_over.wait(random.uniform(0, 3))
        victim.start()
        for topic in (*PARTITIONS, "__groups"):
            wait_until(functools.partial(is_in_sync, mesh, topic), f"{topic} is in sync")
    return kills


def is_in_sync(mesh: Mesh, topic: str) -> bool:
    return all(len(each["isr"]) == len(mesh.nodes) for each in mesh.describe(topic)["partitions"])


def drain(admin: sedge.Admin, processors: Processors) -> None:
    ends = admin.list_offsets(SOURCE)

    def has_finished() -> bool:
        processors.restart_ended()
        return admin.describe_group(processors.example).offsets == ends and processors.is_idle()

    wait_until(has_finished, f"{processors.example} reaches the end of its input")
    processors.finish()


def read_values(admin: sedge.Admin, client: dict[str, Any], topic: str, isolation: Any) -> Counter[bytes]:
    def settled_ends() -> dict[sedge.TopicPartition, int] | None:
        partitions = admin.describe_topic(topic).partitions
        is_settled = all(each.stable_end == each.end for each in partitions)
        return {sedge.TopicPartition(topic, each.partition): each.end for each in partitions} if is_settled else None

    ends = wait_until(settled_ends, f"{topic} has no open transaction")
    values: Counter[bytes] = Counter()
    with sedge.Consumer(topics=topic, isolation=isolation, **client) as consumer:

        def is_at_end() -> bool:
            values.update(record.value for record in consumer.poll(0.1, max_records=100_000))
            return all(offset >= ends[partition] for partition, offset in consumer.positions().items())

        wait_until(is_at_end, f"all of {topic} is read")
    return values


def count_output(admin: sedge.Admin, client: dict[str, Any], topic: str, inputs: int) -> dict[str, int]:
    expected = {value_of(number).upper() for number in range(inputs)}
    seen = read_values(admin, client, topic, "committed")
    assert seen.keys() <= expected, f"{topic} has records that are no result of the input"
    aborted = read_values(admin, client, topic, "uncommitted").total() - seen.total()
    return {"input": inputs, "lost": inputs - len(seen), "doubled": seen.total() - len(seen), "aborted": aborted}


def print_table(results: list[Result]) -> None:
    faults = ("killed", "stopped", "replaced", "ended")
    rows: list[list[object]] = [["", *results[0].counts, *faults, "in mid-work"]]
    for result in results:
        processors = result.processors
        name = processors.example.replace("_", " ")
        rows.append([name, *result.counts.values(), *(processors.faults[each] for each in faults), processors.hits])
    for name, *cells in rows:
        print(f"        {name:<14}" + "".join(f"{cell:>12}" for cell in cells), flush=True)


def judge(result: Result) -> list[Row]:
    processors, counts = result.processors, result.counts
    name, (never, trace) = processors.example.replace("_", " "), PROMISES[processors.example]
    crashes = processors.crashes()
    for crash in crashes:
        print(f"{name}: {crash}", flush=True)
    figures = f"{counts['lost']} lost and {counts['doubled']} doubled of {counts['input']}, {len(crashes)} crashes"
    promise = f"none {' or '.join(never)}, no crash"
    evidence = f"{processors.hits} faults in mid-work, {counts[trace]} records {trace}"
    return [
        Row(name, figures, promise, not crashes and not any(counts[each] for each in never)),
        Row(f"{name} was tried", evidence, "at least 1 of each", processors.hits > 0 and counts[trace] > 0),
    ]


def semantics(nodes: Nodes, options: argparse.Namespace) -> list[Row]:
    mesh = Mesh(nodes.make, 3).start()
    for topic, partitions in PARTITIONS.items():
        mesh.create_topic(topic, partitions)
    client: dict[str, Any] = {"nodes": ",".join(node.address for node in mesh.nodes)}
    if nodes.keys:
        client |= {"mesh_key": str(nodes.keys.mesh.public_file), "identity": str(nodes.keys.identity.secret_file)}
    variables = {f"SEDGE_{name.upper()}": value for name, value in client.items()}
    client["timeout"] = PATIENCE_S
    is_over, groups = threading.Event(), []
    with contextlib.ExitStack() as stack, sedge.Admin(**client) as admin:
        for example in PROMISES:
            groups.append(Processors(example, nodes.folder, variables))
            stack.callback(groups[-1].clean_up)
        wait_until(lambda: [each.members for each in admin.list_groups()] == [2] * len(groups), "the processors join")
        with ThreadPoolExecutor(2 + len(groups)) as pool:
            try:
                inputs, kills = pool.submit(feed, client, is_over), pool.submit(kill_nodes, mesh, is_over)
                tasks: list[Any] = [inputs, kills, *(pool.submit(each.torment, is_over) for each in groups)]
                wait(tasks, options.seconds, FIRST_EXCEPTION)
            finally:
                is_over.set()
        for task in tasks:
            task.result()
        for each in groups:
            drain(admin, each)
        results = [Result(each, count_output(admin, client, each.example, inputs.result())) for each in groups]
    print_table(results)
    killed = Row("nodes", f"{kills.result()} killed in {options.seconds:g} s", "at least 1", kills.result() > 0)
    return [*(row for result in results for row in judge(result)), killed]


WORK = {"semantics": semantics}
