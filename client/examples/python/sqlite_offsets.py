"""Counts the records of each key in an SQLite database, exactly once.

Counting a record twice would change the result, so the offsets are stored in the same database transaction as the
counts. The database is then the only place that knows how far the topic is read, and no group is needed.

Example: python3 sqlite_offsets.py words counts.db
"""

import argparse
import signal
import sqlite3
import sys

import sedge

SCHEMA = """
CREATE TABLE IF NOT EXISTS counts (key BLOB PRIMARY KEY, count INTEGER);
CREATE TABLE IF NOT EXISTS offsets (topic TEXT, partition INTEGER, next INTEGER, PRIMARY KEY (topic, partition));
"""
ADVANCE = (
    "INSERT INTO offsets VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET next = excluded.next WHERE next < excluded.next"
)
COUNT = "INSERT INTO counts VALUES (?, 1) ON CONFLICT DO UPDATE SET count = count + 1"


def main(topic: str, path: str) -> None:
    database = sqlite3.connect(path)
    database.executescript(SCHEMA)
    rows = database.execute("SELECT partition, next FROM offsets WHERE topic = ?", [topic])
    stored = {(topic, partition): offset for partition, offset in rows}
    with sedge.Consumer(topics=topic, partitions=stored) as consumer:
        while True:
            records = consumer.poll()
            with database:  # one transaction, which commits at the end of the block
                for record in records:
                    # If a second process has counted this record already, the offset does not advance.
                    if database.execute(ADVANCE, (topic, record.partition, record.offset + 1)).rowcount:
                        database.execute(COUNT, [record.key or b""])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("path", help="the database file")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except (sedge.SedgeError, sqlite3.Error) as error:
        sys.exit(str(error))
