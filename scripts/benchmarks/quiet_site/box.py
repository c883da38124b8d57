"""The machines of one run, and the kernel's counts of what they do."""

import json
import re
import subprocess
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from harness import Nodes, wait_until
from harness.cut_disk import CutDisk, run
from harness.long_net import LongNet
from harness.net import SUBNET, ip

CARD_MEGABYTES = 32 << 10
SECTOR_BYTES = 512
RADIO_ROUND_TRIP_S = 0.3
Counts = dict[str, float]


class Card(CutDisk):
    def __init__(self, folder: Path) -> None:
        self.server: subprocess.Popen[bytes] | None = None
        super().__init__(folder, CARD_MEGABYTES)

    def mount(self) -> None:
        image = self.image.with_name("slow") / "image" if self.server else self.image
        run("mount", "-o", "loop,noatime,noinit_itable", image, self.path)

    def slow_down(self) -> None:
        """Mounts it again, with a card's speed and nothing in the page cache."""
        run("umount", self.path)
        self._end_server()
        slow = self.image.with_name("slow")
        slow.mkdir(exist_ok=True)
        program = Path(__file__).with_name("card_image.py")
        self.server = subprocess.Popen([sys.executable, "-B", program, slow.parent, slow], start_new_session=True)
        wait_until(slow.is_mount, "the slow card is there")
        self.mount()

    def _end_server(self) -> None:
        if self.server:
            run("umount", "-l", self.image.with_name("slow"))
            self.server.wait()

    def written_bytes(self) -> int:
        device = subprocess.check_output(["findmnt", "-no", "MAJ:MIN", self.path], text=True).strip()
        return int(Path(f"/sys/dev/block/{device}/stat").read_text().split()[6]) * SECTOR_BYTES

    def clean_up(self) -> None:
        super().clean_up()
        self._end_server()


class Boxes(ExitStack):
    """Three machines with a line between them. The first has the card."""

    def set_up(self, folder: Path, has_slow_card: bool, has_radio: bool) -> None:
        self.folder = folder
        self.card = Card(folder / "card")
        self.callback(self.card.clean_up)
        if has_slow_card:
            self.card.slow_down()
        self.net = LongNet(3, RADIO_ROUND_TRIP_S if has_radio else 0)
        self.callback(self.net.clean_up)
        self.nodes = Nodes(folder)
        self.callback(self.nodes.clean_up, show_logs=False)

    @staticmethod
    def host(place: int) -> str:
        return f"{SUBNET}.{place + 1}"

    def keep_running(self, command: Sequence[str]) -> None:
        process = self.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.callback(process.kill)

    def on_the_line(self) -> Counts:
        """The IP packets that have arrived at any machine."""
        links = [
            json.loads(ip("-n", self.net.space(each), "-s", "-j", "link", "show", "far0").stdout) for each in (1, 2, 3)
        ]
        return {name: sum(link["stats64"]["rx"][name] for (link,) in links) for name in ("bytes", "packets")}


def wake_ups(process: subprocess.Popen[bytes]) -> int:
    threads = Path(f"/proc/{process.pid}/task").glob("*/status")
    return sum(int(re.findall(r"\nvoluntary_ctxt_switches:\s+(\d+)", each.read_text())[0]) for each in threads)
