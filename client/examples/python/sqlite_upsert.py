"""Keeps the latest value of each key in an SQLite database. It reads at least once, and a repeat changes nothing.

Each row has the offset of its record, and only a higher offset replaces it. All records of a key must be in one
partition, as they are unless the topic has grown. Start several with one group to share the work.

Example: python3 sqlite_upsert.py readings latest.db archivers
"""

import argparse
import signal
import sqlite3
import sys

import sedge

SCHEMA = "CREATE TABLE IF NOT EXISTS latest (key BLOB PRIMARY KEY, value BLOB, offset INTEGER)"
UPSERT = """
INSERT INTO latest VALUES (?, ?, ?)
ON CONFLICT DO UPDATE SET value = excluded.value, offset = excluded.offset WHERE offset < excluded.offset
"""


def main(topic: str, path: str, group: str) -> None:
    database = sqlite3.connect(path)
    database.execute(SCHEMA)
    # The consumer commits records in the background, once the loop has asked for the next ones.
    with sedge.Consumer(topics=topic, group=group) as consumer:
        while True:
            records = consumer.poll()
            with database:  # one transaction, which commits at the end of the block
                database.executemany(UPSERT, [(record.key or b"", record.value, record.offset) for record in records])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("path", help="the database file")
    parser.add_argument("group")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except (sedge.SedgeError, sqlite3.Error) as error:
        sys.exit(str(error))
