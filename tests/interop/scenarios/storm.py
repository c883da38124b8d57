"""A Storm topology in a local cluster, from KafkaSpout to KafkaBolt, at least once."""

from ..compare import check_same
from ..maven import example_class_path
from ..site import Site


def run(site: Site) -> str:
    class_path = example_class_path("storm")
    site.create_topics("lines", "line-lengths")
    output = site.tail("line-lengths")
    job = site.java("storm", class_path, "LineLengths", site.bootstrap)
    site.run_through_faults(
        "lines",
        lambda: len({record.key() for record in output.records()}),
        lambda: site.kill_leader("line-lengths"),
        site.kill_coordinator,
        site.restart_all_nodes,
    )
    site.wait_for_commits("line-lengths", "lines")
    job.kill()

    found = [(int(record.key()), int(record.value())) for record in site.read("line-lengths")]
    check_same(set(found), [(index, len(line.split())) for index, line in enumerate(site.lines)])
    return f"the lengths of all {len(site.lines)} lines, of which Storm repeated {len(found) - len(site.lines)}"
