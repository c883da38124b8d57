"""A log file at a site that grows, and `sedge ship` beside it. The file outlives the site's disks."""

import threading

from harness import Sedge

from .waiting import settle

PAUSE_S = 2
LINES_AT_ONCE = 5


class LogShipper:
    def __init__(self, site, folder):
        self.site, self.file, self.written = site, folder / f"{site.name}.log", 0
        site.place.sedge.run("topic", "create", "logs", "-r", len(site.place.nodes))
        self.start()

    def start(self):
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def stop(self):
        self.stopping.set()
        self.thread.join()

    def _run(self):
        while not self.stopping.wait(PAUSE_S):
            with self.file.open("a") as log:
                log.writelines(f"line-{self.written + number}\n" for number in range(LINES_AT_ONCE))
            self.written += LINES_AT_ONCE
            sedge = Sedge(*self.site.place.nodes, timeout="3s")
            sedge.run("ship", "logs", self.file, "--state", self.file.with_suffix(".state"), "-e", ok=False)

    def check(self, hub, patience_s):
        owed, lines = self.written, []

        def missing():
            lines[:] = [each["value"] for each in hub.records(f"{self.site.name}.logs")]
            wrong = next((number for number, line in enumerate(lines) if line != f"line-{number}"), None)
            assert wrong is None, f"the hub has {lines[wrong]} of {self.site.name} in place of line-{wrong}"
            return len(lines) < owed and f"the hub lacks lines of {self.site.name}, from line-{len(lines)} on"

        settle(missing, patience_s)
