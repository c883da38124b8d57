"""Copies a topic in upper case, at least once: a crash can double records, but never loses one.

It commits the offsets after the results are stored. Start several with one group to share the work.

Example: python3 at_least_once.py words shouts shouters
"""

import argparse
import signal
import sys

import sedge


def transform(value: bytes | None) -> bytes | None:
    return value and value.upper()


def main(source: str, target: str, group: str) -> None:
    with (
        sedge.Producer() as producer,
        sedge.Consumer(topics=source, group=group, auto_commit=False) as consumer,
    ):
        while True:
            for record in consumer.poll():
                producer.send(target, transform(record.value), key=record.key)
            producer.flush()  # raises if a result is not stored; the program then ends without a commit
            try:
                consumer.commit()
            except (sedge.UnknownMemberError, sedge.NotAssignedError, sedge.RetriableError) as error:
                print(f"the last records may be processed again: {error}", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source")
    parser.add_argument("target")
    parser.add_argument("group")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except sedge.SedgeError as error:
        sys.exit(str(error))
