"""A Flink job with exactly-once output, which is killed too and resumes from a checkpoint."""

from bisect import bisect_right
from collections import Counter
from itertools import accumulate

from ..compare import check_same
from ..maven import example_class_path
from ..site import Site


def run(site: Site) -> str:
    class_path, checkpoints = example_class_path("flink"), site.folder / "checkpoints"
    site.create_topics("lines", "running-counts")
    output = site.tail("running-counts")
    words_up_to = list(accumulate(len(line.split()) for line in site.lines))
    command = (class_path, "RunningCount", site.bootstrap, checkpoints)
    jobs = [site.java("flink-1", *command)]

    def replace_job() -> None:
        jobs[-1].kill()
        complete = [metadata.parent for metadata in checkpoints.glob("*/chk-*/_metadata")]
        latest = max(complete, key=lambda folder: int(folder.name.removeprefix("chk-")))
        site.say(f"killed the job; it resumes from {latest.name}")
        jobs.append(site.java("flink-2", *command, latest))

    site.run_through_faults(
        "lines",
        lambda: bisect_right(words_up_to, len(output.records())),
        lambda: site.kill_leader("running-counts"),
        replace_job,
        site.kill_coordinator,
        site.restart_all_nodes,
    )
    site.wait_for_commits("running-count", "lines")
    jobs[-1].stop()

    totals = Counter(word for line in site.lines for word in line.split())
    expected = [f"{word} {count}" for word, total in totals.items() for count in range(1, total + 1)]
    check_same([record.value().decode() for record in site.read("running-counts")], expected)
    return f"each of {len(expected)} running counts is there once"
