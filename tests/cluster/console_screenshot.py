"""Usage: .venv/bin/python -B tests/cluster/console_screenshot.py FOLDER

Runs a mesh of five nodes under a light load, and saves pictures of the web console.
`mesh.png` is docs/guide/console.png.
"""

import base64
import math
import sys
import tempfile
import threading
import time
from pathlib import Path

import msgpack

from harness import Node, Nodes, Sedge, wait_until
from harness.browser import Browser, start_chromium
from http_client import Api

NAMES = ["boiler-room", "gate", "hall-1", "hall-2", "office"]


def write_readings(sedge: Sedge, stop: threading.Event) -> None:
    while not stop.wait(0.25):
        count = round(120 + 60 * math.sin(time.monotonic() / 5))
        lines = [f'press-{i % 12}|{{"bar": {6 + math.sin(i):.2f}}}' for i in range(count)]
        sedge.run("produce", "readings", "-K", "|", stdin="\n".join(lines).encode())


def write_plant(node: Node) -> None:
    """An hour of readings in "plant", and a few settings."""
    api, now_ms = Api(node), int(time.time() * 1000)
    api.ok("POST", "/topics", {"topic": "plant", "partitions": 3, "replicas": 3})
    records: list[dict[str, object]] = []
    for step in range(360):
        for press in range(6):
            bar = round(5 + press / 2 + math.sin(step / 25 + press) / 2 + math.sin(step * step) / 20, 2)
            value = {"bar": bar, "oil": {"celsius": 60 + press, "level": "ok"}, "running": True}
            key = f"hall-{1 + press // 4}/press-{press}/state"
            records.append({"key": key, "value": value, "timestamp_ms": now_ms - (360 - step) * 10_000})
    packed = base64.b64encode(msgpack.packb({"open": False, "cycles": [12, 40, 7]})).decode()
    records += [{"key": "gate/door", "value_base64": packed}, {"key": "office/temperature", "value": "21.5"}]
    api.ok("POST", "/topics/plant/records?input=json", records)
    api.ok("POST", "/topics", {"topic": "settings", "config": {"cleanup": "compact", "partitions_fixed": "true"}})
    api.ok("PUT", "/topics/settings/keys/press-1/limits", {"max_bar": 7.5, "alarm": True})


def save(browser: Browser, stem: Path) -> None:
    for suffix, width, height in [("_phone", 390, 844), ("_dark", 1200, 1100), ("", 1200, 1100)]:
        scheme = {"name": "prefers-color-scheme", "value": "dark" if suffix == "_dark" else "light"}
        browser.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [scheme]})
        browser.resize(width, height, phone=suffix == "_phone")
        browser.driver.save_screenshot(f"{stem}{suffix}.png")


def save_key_views(browser: Browser, node: Node, folder: Path) -> None:
    write_plant(node)
    for name, page, selector in [
        ("keys", "plant/keys?selected=hall-1/press-2/state", ".members"),
        ("plot", "plant/plot?key=hall-1/%23&from=-1h", ".range"),
        ("filter", "plant/records?key=gate/%23&key=hall-2/%2B/state", ".records li"),
        ("setting", "settings/keys?selected=press-1/limits", "[data-action=edit]"),
    ]:
        browser.open(node, f"topics/{page}")
        browser.find(selector)
        save(browser, folder / name)
    browser.find("[data-action=edit]").click()
    save(browser, folder / "edit")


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
        browser.resize(1200, 900)
        browser.open(first)
        wait_until(lambda: any(text.startswith("4") for text in browser.texts(".x-axis span")), "plots of 40 seconds")
        save(browser, folder / "mesh")
        for page in ["topics", "topics/readings", "topics/readings/records", "groups/historian"]:
            browser.open(first, page)
            browser.driver.refresh()
            browser.find("tbody tr, .records li")
            save(browser, folder / page.replace("/", "_"))
        save_key_views(browser, first, folder)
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
        nodes, browser = Nodes(Path(scratch)), Browser(start_chromium(Path(scratch) / "profile"))
        try:
            take_pictures(browser, nodes, folder)
        finally:
            browser.close()
            nodes.clean_up()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
