"""A sensor: produces this machine's load average every second, until SIGINT or SIGTERM.

Example: python3 sensor.py readings edge1
"""

import argparse
import os
import signal
import sys
import time

import sedge


def report(delivery: sedge.DeliveryFuture) -> None:
    """Runs on the producer's thread, once for each record."""
    if error := delivery.exception():
        print(f"a reading failed: {error}", file=sys.stderr)


def main(topic: str, name: str) -> None:
    # While the mesh is unreachable, the producer buffers the readings and retries for up to two minutes.
    # The end of the block flushes them.
    with sedge.Producer() as producer:
        while True:
            # Records with the same key go to the same partition, so one sensor's readings stay in order.
            producer.send(topic, f"{os.getloadavg()[0]:.2f}", key=name).add_done_callback(report)
            time.sleep(1)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("name", help="the key of the records")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except sedge.SedgeError as error:
        sys.exit(str(error))
