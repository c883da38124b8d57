"""Member.java's twin for confluent-kafka. It runs by itself, because it needs a newer release than Debian's."""

import signal
import sys

import confluent_kafka


def main() -> None:
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    consumer = confluent_kafka.Consumer(dict(word.split("=") for word in sys.argv[2:]))
    consumer.subscribe([sys.argv[1]])
    while not signals:
        if (message := consumer.poll(0.2)) is not None:
            assert not message.error(), message.error()
            sys.stdout.write(f"key {message.key().decode()}\n")
            sys.stdout.flush()
    consumer.close()


if __name__ == "__main__":
    main()
