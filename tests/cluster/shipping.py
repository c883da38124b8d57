"""A log that is written and rotated, and the `sedge ship` that follows it."""

import gzip
import itertools
import random
import shutil
import subprocess

from harness import Sedge, wait_until
from harness.real_lines import lines_of_this_machine


class Log:
    def __init__(self, path):
        self.path = path

    def write(self, data):
        with self.path.open("ab") as file:
            file.write(data)

    def rotated(self, suffix):
        return self.path.with_name(f"{self.path.name}.{suffix}")

    def rotate(self, copy=False, compress=False):
        """As logrotate does it; `copy` is its copytruncate."""
        for number in range(len(list(self.path.parent.iterdir())), 0, -1):
            for ending in ("", ".gz"):
                if self.rotated(f"{number}{ending}").exists():
                    self.rotated(f"{number}{ending}").rename(self.rotated(f"{number + 1}{ending}"))
        (shutil.copyfile if copy else shutil.move)(self.path, self.rotated(1))
        self.path.write_bytes(b"")
        if compress:
            self.rotated("1.gz").write_bytes(gzip.compress(self.rotated(1).read_bytes(), 1))
            shutil.copystat(self.rotated(1), self.rotated("1.gz"))
            self.rotated(1).unlink()


class Ship:
    """Ships app.log in `folder` to the topic `logs`."""

    def __init__(self, node, folder):
        self.sedge, self.log, self.state = Sedge(node), Log(folder / "app.log"), folder / "state"
        self.errors = node.log_path.with_name("ship-errors")
        self.process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def words(self, *more):
        return ["ship", "logs", self.log.path, *more, "--state", self.state, "--interval", "20ms"]

    def once(self, *more, ok=True):
        return self.sedge.run(*self.words(*more, "-e"), ok=ok)

    def start(self):
        with self.errors.open("ab") as errors:
            self.process = self.sedge.spawn(*self.words(), stdout=subprocess.DEVNULL, stderr=errors)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stored(self):
        return self.sedge.run("consume", "logs", "-e").stdout

    def count(self):
        assert self.process.poll() is None, self.errors.read_text()
        return sum(each["high_watermark"] for each in self.sedge.json("topic", "describe", "logs")["partitions"])

    def expect(self, text):
        wait_until(lambda: self.count() >= text.count(b"\n"), "the lines are stored")
        assert self.stored() == text


def ship_through_kills(node, ship, lines, kills, seed):
    """Kills ship and the node `kills` times each while lines are under way. Returns what was written."""
    draw, source, written = random.Random(seed), lines_of_this_machine(), [b"first line\n"]

    def write():
        text = b"".join(line + b"\n" for _, line in itertools.islice(source, lines // kills // 4))
        written.append(text)
        cut = draw.randrange(len(text))
        ship.log.write(text[:cut])
        ship.log.write(text[cut:])
        if draw.random() < 0.5:
            ship.log.rotate(copy=draw.random() < 0.5, compress=draw.random() < 0.3)

    ship.log.write(written[0])
    ship.once()
    ship.start()
    for _ in range(kills):
        before = ship.count()
        write()
        write()
        wait_until(lambda before=before: ship.count() > before, "ship is at work")
        orders = [
            (ship.kill, write, node.kill, write, ship.start, node.start),
            (node.kill, write, node.start, ship.kill, write, ship.start),
            (ship.kill, ship.start, write, node.kill, write, node.start),
        ]
        for step in draw.choice(orders):
            step()
    ship.kill()
    ship.once()
    return b"".join(written)
