"""Copies a topic in upper case, exactly once: whatever crashes, the target's readers see one result for each record.

It commits the results and the offsets in one transaction. Start several with one group to share the work, each with a
name of its own. Keep that name over restarts: a new process then ends its predecessor's transaction at once.

Example: python3 exactly_once.py words shouts shouters shouter-1
"""

import argparse
import signal
import sys

import sedge


def transform(value: bytes | None) -> bytes | None:
    return value and value.upper()


def main(source: str, target: str, group: str, name: str) -> None:
    with (
        sedge.Producer(transactional_id=name) as producer,
        sedge.Consumer(topics=source, group=group, auto_commit=False) as consumer,
    ):
        while True:
            try:
                with producer.transaction(consumer) as transaction:
                    for record in consumer.poll():
                        transaction.send(target, transform(record.value), key=record.key)
            except sedge.TransactionAbortedError as error:
                # The consumer is back at its committed offsets. Any other error, such as FencedError, ends the program.
                print(f"starting over: {error}", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source")
    parser.add_argument("target")
    parser.add_argument("group")
    parser.add_argument("name", help="the transactional id")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except sedge.SedgeError as error:
        sys.exit(str(error))
