"""The web console in a headless browser: Chromium, unless a test brings another driver."""

import os
import shutil
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from .node import wait_until

FLAGS = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--hide-scrollbars",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-dev-shm-usage",
    "--disable-sync",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
]
MARKUP = '<img src=x onerror="window.broken=1"><script>window.broken=1</script>&amp;'


def chromium_missing():
    return None if shutil.which("chromium") and shutil.which("chromedriver") else "needs chromium and chromedriver"


def start_chromium(profile):
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in [*FLAGS, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]:
        options.add_argument(flag)
    options.accept_insecure_certs = True  # the tests make their own
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


class Browser:
    """resize(), set_time_zone(), download() and script_errors() need Chromium."""

    def __init__(self, driver):
        self.driver = driver

    def open(self, node, page="", scheme="http"):
        self.driver.get(f"{scheme}://127.0.0.1:{node.port + 79}/#/{page}")

    def resize(self, width, height, phone=False):
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": phone}
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)

    def set_time_zone(self, name):
        self.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": name})

    def script(self, code, *arguments):
        return self.driver.execute_script(code, *arguments)

    def texts(self, selector):
        return self.script("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)

    def visible_text(self):
        return self.script("return document.querySelector('main').innerText")

    def rows(self, table):
        """The cells of the table with that label."""
        code = "return [...document.querySelectorAll(arguments[0])].map(r => [...r.cells].map(c => c.textContent))"
        return self.script(code, f'table[aria-label="{table}"] tbody tr')

    def find(self, selector):
        return wait_until(lambda: self.driver.find_elements(By.CSS_SELECTOR, selector), selector)[0]

    def wait_for(self, text, selector="body"):
        wait_until(lambda: any(text in each for each in self.texts(selector)), f"{text!r} in {selector}")

    def press(self, *keys):
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()

    def fill(self, selector, *keys):
        """Types over the text of an input."""
        element = self.find(selector)
        element.send_keys(Keys.CONTROL, "a")
        element.send_keys(*keys)

    def choose(self, selector, text):
        Select(self.find(selector)).select_by_visible_text(text)

    def submit(self):
        """Presses the main button of the dialog."""
        self.find("dialog .primary").click()

    def sign_in(self, user, password):
        self.find("[name=user]").send_keys(user, Keys.TAB, password, Keys.ENTER)
        self.wait_for(f"{user} at", "#session")

    def download(self, folder: Path):
        """Presses "Download CSV". Returns the file, in a folder that must be new."""
        folder.mkdir()
        self.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
        self.find("[name=csv]").click()
        wait_until(lambda: [each.suffix for each in folder.iterdir()] == [".csv"], "the downloaded file")
        return next(folder.iterdir())

    def focused(self):
        return self.script("const e = document.activeElement; return e.name || e.textContent")

    def script_errors(self):
        """Since the last call: exceptions and violations of the content security policy, but no failed requests."""
        entries = self.driver.get_log("browser")
        return [each["message"] for each in entries if each["level"] == "SEVERE" and each["source"] != "network"]

    def close(self):
        self.driver.quit()


@pytest.fixture(name="chromium", scope="module")
def chromium_fixture(tmp_path_factory):
    if reason := chromium_missing():
        pytest.skip(reason)
    started = Browser(start_chromium(tmp_path_factory.mktemp("profile")))
    yield started
    started.close()


@pytest.fixture(name="browser")
def browser_fixture(chromium):
    """A test file imports both fixtures. A script error fails the test."""
    chromium.resize(1200, 900)
    chromium.set_time_zone("UTC")
    yield chromium
    errors = chromium.script_errors()
    chromium.driver.get("about:blank")
    assert errors == []
