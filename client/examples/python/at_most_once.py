"""Copies a topic in upper case, at most once: a crash can lose records, but never doubles one.

It commits the offsets before it processes the records. Start several with one group to share the work.

Example: python3 at_most_once.py words shouts shouters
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
            records = consumer.poll()
            try:
                consumer.commit()
            except (sedge.UnknownMemberError, sedge.NotAssignedError, sedge.RetriableError) as error:
                # Another member may read these records again, so this one must not process them.
                print(f"dropped {len(records)} records: {error}", file=sys.stderr)
                continue
            for record in records:
                producer.send(target, transform(record.value), key=record.key)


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
