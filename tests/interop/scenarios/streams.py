"""A Kafka Streams word count with exactly_once_v2, which is killed too and restores its state."""

import re
import shutil
from bisect import bisect_right
from collections import Counter
from itertools import accumulate

import confluent_kafka

from ..compare import check_same
from ..jvm import Jvm
from ..maven import example_class_path
from ..site import Site

CHANGELOG = "word-count-counts-changelog"


def latest_counts(records: list[confluent_kafka.Message]) -> dict[str, int]:
    return {record.key().decode(): int(record.value()) for record in records}


def run(site: Site) -> str:
    class_path, state = example_class_path("streams"), site.folder / "state"
    site.create_topics("lines", "word-counts")
    output = site.tail("word-counts")
    words_up_to = list(accumulate(len(line.split()) for line in site.lines))
    jobs: list[Jvm] = []

    def start_job() -> None:
        jobs.append(site.java(f"streams-{len(jobs) + 1}", class_path, "WordCount", site.bootstrap, state))

    def replace_job() -> None:
        jobs[-1].kill()
        shutil.rmtree(state)
        site.sedge.run("topic", "compact", CHANGELOG)
        site.say("killed the job, deleted its local state, and compacted its changelog")
        start_job()

    start_job()
    site.run_through_faults(
        "lines",
        lambda: bisect_right(words_up_to, sum(latest_counts(output.records()).values())),
        lambda: site.kill_leader(CHANGELOG),
        replace_job,
        site.kill_coordinator,
        site.restart_all_nodes,
    )
    site.wait_for_commits("word-count", "lines")
    jobs[-1].stop()

    expected = Counter(word for line in site.lines for word in line.split())
    check_same(latest_counts(site.read("word-counts")).items(), expected.items())
    restored = sum(
        map(int, re.findall(r"Finished restoring changelog .* total number of (\d+) records", jobs[-1].output()))
    )
    assert restored > 0, "the second process restored nothing from the changelog"
    return f"{len(expected)} exact counts of {words_up_to[-1]} words; {restored} records restored from the changelog"
