"""What the sample writer and the tests share: the samples' location, and the contents of a running mesh."""

import json
import lzma
import re
import tarfile
from pathlib import Path

import streams
from harness import Client, RequestFailed, wait_until

HERE = Path(__file__).resolve().parent
VERSIONS = sorted(folder for folder in HERE.glob("v[0-9]*") if folder.is_dir())

# A data directory stores the addresses of its mesh. These loopback addresses belong to no other test.
WRITER_HOSTS = {"n1": "127.77.0.1", "n2": "127.77.0.2", "n3": "127.77.0.3"}
WRITER_PORT = 9701
CONTENTS_NAME = "contents.json"

# An absolute path or an environment variable in a sample would be stray memory of the process that wrote it.
MACHINE_TEXT = re.compile(rb"/(?:bin|dev|etc|home|lib|opt|proc|root|srv|sys|tmp|usr|var|work)/|PATH=|HOME=|SEDGE_")


def missing_from(actual, expected, path=""):
    """Lists what `actual` lacks or has changed. Maps may have gained keys."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        # A stored min_insync of 1 becomes automatic, and rises with three replicas.
        if expected.get("min_insync") == "1" and "min_insync" in actual.get("automatic", ""):
            actual = actual | {"min_insync": "1"}
        lost = [f"{path}/{key} is gone" for key in expected if key not in actual]
        pairs = [(key, actual[key], expected[key]) for key in expected if key in actual]
    elif isinstance(expected, list) and isinstance(actual, list):
        lost = [] if len(actual) == len(expected) else [f"{path} has {len(actual)} entries, not {len(expected)}"]
        pairs = [(index, *pair) for index, pair in enumerate(zip(actual, expected, strict=False))]
    else:
        same = type(actual) is type(expected) and actual == expected
        return [] if same else [f"{path} is {actual!r}, not {expected!r}"]
    return lost + [each for key, new, old in pairs for each in missing_from(new, old, f"{path}/{key}")]


def request(client, api, **fields):
    """Repeats the request while a leader is being elected."""

    def attempt():
        try:
            return client.request(api, **fields)
        except RequestFailed as failure:
            if failure.error not in ("not_leader", "no_leader", "no_quorum", "not_enough_replicas", "busy"):
                raise
            return None

    return wait_until(attempt, f"a response to {api}").fields


def read_partition(client, topic, partition):
    index, offset = partition["partition"], partition["start"]
    records = []
    while offset < partition["end"]:
        fetched = request(client, "fetch", topic=topic, partition=index, offset=offset, plain=True, max_wait_ms=30_000)
        assert fetched["records"], f"{topic}/{index} has no record at offset {offset}"
        records += fetched["records"]
        offset = records[-1][0] + 1
    return {"start": partition["start"], "end": offset, "replicas": sorted(partition["replicas"]), "records": records}


def read_contents(node, users=True):
    """Topics, settings, records, groups and users, in a form that JSON can hold. Bytes become Latin-1 text.

    It reads in protocol version 1, and leaves out what streams.read() covers.
    """
    left_out = ("__groups", streams.PREFIX)
    with Client(node) as client:
        names = sorted(topic["name"] for topic in request(client, "metadata")["topics"])
        names = [name for name in names if not name.startswith(left_out)]
        topics = {}
        for name in names:
            topic = request(client, "describe_topic", topic=name)["topic"]
            partitions = [read_partition(client, name, each) for each in topic["partitions"]]
            topics[name] = {"id": topic["id"].hex(), "config": topic["config"], "partitions": partitions}
        groups = sorted(each["group"] for each in request(client, "list_groups")["groups"])
        groups = [name for name in groups if not name.startswith(left_out)]
        contents = {
            "mesh_id": request(client, "cluster_info")["mesh_id"],
            "topic_names": names,
            "topics": topics,
            "groups": [[name, sorted(request(client, "describe_group", group=name)["offsets"])] for name in groups],
        }
        if users:
            contents["users"] = request(client, "list_users")["users"]
    return json.loads(json.dumps(contents, default=lambda data: data.decode("latin-1")))


def unpack(sample, folder):
    """Writes the data directories n1, n2, ... to `folder`. Returns what the writing release read from them."""
    with tarfile.open(sample) as archive:
        archive.extractall(folder)
    return json.loads((folder / CONTENTS_NAME).read_text())


def machine_text_in(sample, *more):
    """Paths and variables in the sample's bytes, and any of the byte strings `more`."""
    # Dropping the zeros of preallocated files first makes the search fast.
    text = lzma.decompress(sample.read_bytes()).replace(bytes(512), b"")
    return sorted({*MACHINE_TEXT.findall(text), *(each for each in more if each in text)})
