"""A worker in a consumer group: prints its share of a topic, until SIGINT or SIGTERM. Start several to share the work.

Example: python3 worker.py readings alarms
"""

import argparse
import signal
import sys

import sedge


def text(data: bytes | None) -> str:
    return "null" if data is None else data.decode(errors="replace")


def process(record: sedge.Record) -> None:
    """After a crash the group delivers the uncommitted records again, so this must tolerate duplicates."""
    print(record.partition, record.offset, text(record.key), text(record.value), flush=True)


def main(topic: str, group: str, dead_letter: str | None) -> None:
    # If process() raises, the worker tries three more times. Then the record goes to the dead-letter topic; without
    # one, the worker stops.
    worker = sedge.Worker(topics=[topic], group=group, dead_letter=dead_letter)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: worker.stop())  # it finishes and commits the record in hand
    worker.run(process)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("group")
    parser.add_argument("--dead-letter", metavar="TOPIC", help="an existing topic for the records that keep failing")
    try:
        main(**vars(parser.parse_args()))
    except (sedge.SedgeError, ValueError) as error:
        sys.exit(str(error))
