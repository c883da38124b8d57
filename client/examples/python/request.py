"""Sends one request to the service of service.py, and prints the reply.

Example: python3 request.py requests replies hello
"""

import argparse
import sys
import time
import uuid

import sedge

TIMEOUT_S = 10


def call(topic: str, reply_topic: str, text: str) -> bytes:
    # The key is the correlation id. Other callers share the reply topic, so it must be unique.
    key = uuid.uuid4().hex.encode()
    with (
        # The consumer finds the end of the reply topic before the request is sent, so it cannot miss a quick reply.
        sedge.Consumer(topics=[reply_topic], start="end") as replies,
        sedge.Producer(delivery_timeout_ms=TIMEOUT_S * 1000) as producer,
    ):
        producer.send(topic, text, key=key, headers={"reply-to": reply_topic}).result()
        deadline = time.monotonic() + TIMEOUT_S
        while (left := deadline - time.monotonic()) > 0:
            for reply in replies.poll(left):
                if reply.key == key:
                    return reply.value or b""
    raise TimeoutError("no reply in time; the request is stored, and may still be served")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("reply_topic")
    parser.add_argument("text")
    try:
        print(call(**vars(parser.parse_args())).decode(errors="replace"))
    except (sedge.SedgeError, TimeoutError) as error:
        sys.exit(str(error))
