"""Usage: /usr/bin/python3 -B tests/cluster/console_screenshot.py FOLDER

Runs a mesh of five nodes under a light load, and saves pictures of the web console.
`mesh.png` is docs/guide/console.png.
"""

import math
import sys
import tempfile
import threading
import time
from pathlib import Path

from harness import Nodes, Sedge, wait_until
from harness.browser import Browser

NAMES = ["boiler-room", "gate", "hall-1", "hall-2", "office"]


def write_readings(sedge: Sedge, stop: threading.Event) -> None:
    while not stop.wait(0.25):
        count = round(120 + 60 * math.sin(time.monotonic() / 5))
        lines = [f'press-{i % 12}|{{"bar": {6 + math.sin(i):.2f}}}' for i in range(count)]
        sedge.run("produce", "readings", "-K", "|", stdin="\n".join(lines).encode())


def save(browser: Browser, stem: Path) -> None:
    for suffix, width, height in [("_phone", 390, 844), ("", 1200, 930)]:
        browser.resize(width, height, phone=bool(suffix))
        browser.driver.save_screenshot(f"{stem}{suffix}.png")


def take_pictures(browser: Browser, nodes: Nodes, folder: Path) -> None:
    first = nodes.make(NAMES[0], options=["--name", NAMES[0]]).start()
    others = [nodes.make(name, options=["--name", name, "--join", first.address]).start() for name in NAMES[1:]]
    sedge = Sedge(first)
    for topic, partitions in [("readings", 12), ("alarms", 2), ("camera.frames", 3)]:
        sedge.run("topic", "create", topic, "-p", partitions, "-r", 3)
    sedge.run("produce", "readings", stdin=b"first")
    sedge.run("consume", "readings", "-g", "historian", "-e")
    stop = threading.Event()
    load = threading.Thread(target=write_readings, args=(sedge, stop))
    load.start()
    try:
        browser.open(first)
        wait_until(lambda: any(text.startswith("4") for text in browser.texts(".x-axis span")), "plots of 40 seconds")
        save(browser, folder / "mesh")
        for page in ["topics", "topics/readings", "topics/readings/records", "groups/historian"]:
            browser.open(first, page)
            browser.driver.refresh()
            browser.find("tbody tr, .records li")
            save(browser, folder / page.replace("/", "_"))
        others[-1].kill()
        browser.open(first)
        browser.find(".mesh .node.bad")
        save(browser, folder / "dead_node")
    finally:
        stop.set()
        load.join()


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        nodes, browser = Nodes(Path(scratch)), Browser(Path(scratch) / "profile")
        try:
            take_pictures(browser, nodes, folder)
        finally:
            browser.close()
            nodes.clean_up()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
