"""Spark Structured Streaming into HDFS, which is killed too and resumes from its checkpoint."""

import json
from typing import Any
from urllib.parse import urlparse

from ..compare import check_same
from ..hdfs import Hdfs
from ..maven import example_class_path
from ..site import Site

COMMIT_LOG = "/archive/lines/_spark_metadata"


class CommittedRows:
    """The rows of the files that Spark's commit log names. Spark's readers ignore all other files too."""

    def __init__(self, hdfs: Hdfs) -> None:
        self._hdfs = hdfs
        self._batches: set[str] = set()
        self._files: dict[str, list[dict[str, Any]]] = {}

    def read(self) -> list[dict[str, Any]]:
        batches = {name for name in self._hdfs.names_in(COMMIT_LOG) if not name.startswith(".")}
        for batch in batches - self._batches:
            _version, *entries = self._hdfs.lines_of(f"{COMMIT_LOG}/{batch}")
            # Every tenth batch lists the earlier files again.
            for path in {urlparse(json.loads(entry)["path"]).path for entry in entries} - self._files.keys():
                self._files[path] = [json.loads(line) for line in self._hdfs.lines_of(path)]
        self._batches = batches
        return [row for rows in self._files.values() for row in rows]


def run(site: Site) -> str:
    class_path, hdfs = example_class_path("spark"), Hdfs(site)
    site.create_topics("lines")
    output = CommittedRows(hdfs)
    command = (class_path, "Archive", site.bootstrap, f"{hdfs.url}/archive")
    environment = {"SPARK_LOCAL_IP": "127.0.0.1"}
    jobs = [site.java("spark-1", *command, environment=environment)]

    def replace_job() -> None:
        jobs[-1].kill()
        site.say("killed the job")
        jobs.append(site.java("spark-2", *command, environment=environment))

    site.run_through_faults(
        "lines",
        lambda: len(output.read()),
        lambda: site.kill_leader("lines"),
        replace_job,
        site.restart_all_nodes,
    )
    jobs[-1].stop()

    rows = output.read()
    check_same([(int(row["key"]), row["value"]) for row in rows], enumerate(site.lines))
    places = [(record.partition(), record.offset(), record.key().decode()) for record in site.read("lines")]
    check_same([(row["partition"], row["offset"], row["key"]) for row in rows], places)
    return f"each of {len(rows)} lines is in HDFS once, with its partition and offset"
