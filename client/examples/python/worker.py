"""A worker in a consumer group: prints its share of a topic, until SIGINT or SIGTERM. Start several to share the work.

Example: python3 worker.py readings alarms
"""

import argparse
import os
import signal
import sys

import sedge

NODES = os.environ.get("SEDGE_NODES", "127.0.0.1:7701")
MESH_KEY, IDENTITY = os.environ.get("SEDGE_MESH_KEY"), os.environ.get("SEDGE_IDENTITY")


def text(data: bytes | None) -> str:
    return "null" if data is None else data.decode(errors="replace")


def process(record: sedge.Record) -> None:
    """After a crash the group delivers the uncommitted records again, so this must tolerate duplicates."""
    print(record.partition, record.offset, text(record.key), text(record.value), flush=True)


def main(topic: str, group: str) -> None:
    # A record counts as processed when the loop asks for the next one. The consumer commits in the background, and
    # once more at the end of the block.
    with sedge.Consumer(NODES, topics=[topic], group=group, mesh_key=MESH_KEY, identity=IDENTITY) as consumer:
        for record in consumer:
            process(record)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("group")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except sedge.SedgeError as error:
        sys.exit(str(error))
