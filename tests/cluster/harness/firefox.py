"""Headless Firefox for Selenium. Debian has no geckodriver, so this passes the commands on over Marionette itself."""

import contextlib
import json
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from selenium import webdriver

from .node import PATIENCE_S, wait_until

PREFERENCES = {"marionette.port": 0, "network.dns.disabled": True, "network.proxy.type": 0}
# Marionette's names for those of Selenium's commands that the tests use.
COMMANDS = {
    "newSession": "NewSession",
    "get": "Navigate",
    "w3cExecuteScript": "ExecuteScript",
    "findElements": "FindElements",
    "clickElement": "ElementClick",
    "sendKeysToElement": "ElementSendKeys",
    "actions": "PerformActions",
    "screenshot": "TakeScreenshot",
}


class Marionette:
    """Selenium's command executor. Each message is its length, a colon, and JSON."""

    def __init__(self, connection: socket.socket) -> None:
        self._connection, self._input = connection, connection.makefile("rb")
        self._receive()  # the greeting

    def _receive(self) -> Any:
        length = b""
        while (digit := self._input.read(1)).isdigit():
            length += digit
        return json.loads(self._input.read(int(length)))

    def execute(self, command: str, parameters: dict[str, Any]) -> dict[str, Any]:
        message = json.dumps([0, 1, f"WebDriver:{COMMANDS[command]}", parameters]).encode()
        self._connection.sendall(b"%d:%s" % (len(message), message))
        _, _, error, result = self._receive()
        assert error is None, error
        return result if isinstance(result, dict) and "value" in result else {"value": result}


@contextlib.contextmanager
def firefox(profile: Path) -> Iterator[webdriver.Remote]:
    profile.mkdir()
    lines = [f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in PREFERENCES.items()]
    (profile / "user.js").write_text("".join(lines))
    command = ["env", f"HOME={profile}", "firefox-esr", "--headless", "--marionette", "--profile", str(profile)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            port_file = profile / "MarionetteActivePort"
            port = wait_until(lambda: port_file.exists() and port_file.read_text(), "Firefox's port")
            with socket.create_connection(("127.0.0.1", int(port)), PATIENCE_S) as connection:
                executor: Any = Marionette(connection)
                driver = webdriver.Remote(executor, options=webdriver.FirefoxOptions())
                driver.file_detector = webdriver.remote.file_detector.UselessFileDetector()
                yield driver
        finally:
            process.terminate()
