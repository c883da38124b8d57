"""A service: replies to each request in a topic with its text in upper case, until SIGINT or SIGTERM.

The header "reply-to" names the topic for the reply, and the reply repeats the request's key. See request.py.

Example: python3 service.py requests shouters
"""

import argparse
import signal
import sys

import sedge


def serve(request: sedge.Record, producer: sedge.Producer) -> None:
    """Returns when the reply is stored or has failed, because the request then counts as processed.

    A bad request must not stop the service: its sender gets no reply, and times out.
    """
    reply_to = dict(request.headers).get("reply-to")
    if reply_to is None:
        print("skipped a request without reply-to", file=sys.stderr)
        return
    try:
        producer.send(reply_to.decode(), (request.value or b"").upper(), key=request.key).result()
    except (sedge.SedgeError, ValueError) as error:
        print(f"a reply failed: {error}", file=sys.stderr)


def main(topic: str, group: str) -> None:
    with (
        sedge.Producer() as producer,
        sedge.Consumer(topics=[topic], group=group) as requests,
    ):
        for request in requests:
            serve(request, producer)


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
