"""An idempotent Kafka producer as a program: reads lines of KEY VALUE, and answers each acknowledged one with a line.

It ends at the first failure. After a fatal error, which an older disk rightly causes, librdkafka's Python binding
leaves exceptions behind and can block its whole process, so the model must not share a process with it.
"""

import os
import sys

import confluent_kafka

from kafka_support import QUICK


def main(address, patience_s):
    settings = {"enable.idempotence": True, "message.timeout.ms": patience_s * 1000, "log_level": 0}
    producer = confluent_kafka.Producer({"bootstrap.servers": address, **QUICK, **settings})
    errors = []
    try:
        for line in sys.stdin:
            key, value = line.split()
            producer.produce("events", value, key, on_delivery=lambda error, _record: errors.append(error))
            producer.flush(2 * patience_s)
            if errors != [None]:
                break
            errors.clear()
            print(flush=True)
    finally:
        os._exit(0)  # without the producer's destructor, which waits for the node


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
