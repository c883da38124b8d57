"""The log shipper: partial lines, rotation, truncation and restarts."""

import os
import shutil
import signal
import sys
from pathlib import Path

import pytest

from harness import Client

SHIP_LOG = Path(__file__).resolve().parents[2] / "client/examples/python/ship_log.py"


class Shipper:
    def __init__(self, start, node, client, folder):
        self._start, self._node, self._client = start, node, client
        self.topic, self.log, self.state = folder.name, folder / "app.log", folder / "app.log.state"
        self.expected = []
        client.create_topic(self.topic)

    def start(self):
        command = [sys.executable, "-B", SHIP_LOG, self.topic, self.log, self.state]
        self.program = self._start(command, SEDGE_NODES=self._node.address)

    def append(self, data, suffix=""):
        with self.rotated(suffix).open("ab") as file:
            file.write(data)

    def rotated(self, suffix):
        return self.log.with_name(self.log.name + suffix)

    def age(self, suffix, minutes):
        """Spares the test the shipper's wait for a rotated file to become idle."""
        modified = self.rotated(suffix).stat().st_mtime - 60 * minutes
        os.utime(self.rotated(suffix), (modified, modified))

    def shipped(self):
        return [value for _, _, value in self._client.fetch_all(self.topic)]

    def expect(self, *lines):
        """The topic gains exactly these lines."""
        self.expected += lines
        self.program.wait_until(lambda: len(self.shipped()) >= len(self.expected), f"{len(self.expected)} lines")
        assert self.shipped() == self.expected

    def wait_saved(self):
        saved = f"[{self.log.stat().st_ino}, {self.log.stat().st_size},"
        self.program.wait_until(lambda: self.state.exists() and saved in self.state.read_text(), "the saved position")


@pytest.fixture
def shipper(start, node, tmp_path):
    with Client(node) as client:
        yield Shipper(start, node, client, tmp_path)


def test_only_whole_lines_are_shipped(shipper):
    shipper.start()  # The log does not exist yet.
    shipper.append(b"one\n\n\xff\r\ntw")
    shipper.expect(b"one", b"", b"\xff\r")
    shipper.append(b"o\n" + b"x" * (300 << 10) + b"\n")
    shipper.expect(b"two", b"x" * (256 << 10), b"x" * (44 << 10))


def test_rotation_by_renaming(shipper):
    shipper.append(b"one\n")
    shipper.start()
    shipper.expect(b"one")
    shipper.log.rename(shipper.rotated(".1"))
    shipper.append(b"two\n")
    shipper.expect(b"two")
    shipper.append(b"from a writer that has not reopened the log\nnever finished", ".1")
    shipper.age(".1", 1)
    shipper.expect(b"from a writer that has not reopened the log", b"never finished")


def test_truncation(shipper):
    shipper.append(b"one\n")
    shipper.start()
    shipper.expect(b"one")
    shipper.log.write_bytes(b"2\n")
    shipper.expect(b"2")
    shipper.log.write_bytes(b"longer than before\n")
    shipper.expect(b"longer than before")


def test_rotation_by_copy_and_truncation(shipper):
    shipper.append(b"one\n")
    shipper.start()
    shipper.expect(b"one")
    shipper.wait_saved()
    shipper.program.process.send_signal(signal.SIGSTOP)
    shipper.append(b"two\n")
    shutil.copy(shipper.log, shipper.rotated("-20250301"))
    shipper.log.write_bytes(b"three\n")
    shipper.program.process.send_signal(signal.SIGCONT)
    shipper.expect(b"two", b"three")


def test_restart_after_two_rotations(shipper):
    shipper.append(b"one\n")
    shipper.start()
    shipper.expect(b"one")
    shipper.wait_saved()
    shipper.program.stop()
    for line, suffix, minutes in ((b"two\n", ".2", 2), (b"three\n", ".1", 1)):
        shipper.append(line)
        shipper.log.rename(shipper.rotated(suffix))
        shipper.age(suffix, minutes)
    shipper.append(b"compressed\n", ".3.gz")
    shipper.append(b"four\n")
    shipper.start()
    shipper.expect(b"two", b"three", b"four")


def test_unacknowledged_lines_survive_a_kill(shipper, node):
    shipper.append(b"one\n")
    shipper.start()
    shipper.expect(b"one")
    shipper.wait_saved()
    node.kill()
    read_before = bytes_read(shipper.program)
    line = b"x" * 200_000
    shipper.append(line + b"\n")
    shipper.program.wait_until(lambda: bytes_read(shipper.program) - read_before > len(line), "the line is read")
    shipper.program.kill()
    node.start()
    shipper.start()
    shipper.expect(line)


def bytes_read(program):
    return int(Path(f"/proc/{program.process.pid}/io").read_text().split()[1])
