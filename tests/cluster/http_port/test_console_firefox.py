"""The console's main path in Firefox."""

import shutil
from pathlib import Path

import pytest
from selenium.webdriver.common.keys import Keys

from harness import Sedge, wait_until
from harness.browser import MARKUP, Browser
from harness.firefox import firefox
from mqtt_support import Device, with_mqtt


@pytest.mark.skipif(not shutil.which("firefox-esr"), reason="needs firefox-esr")
def test_from_a_new_topic_to_its_device_and_its_group(new_node, tmp_path: Path) -> None:
    node = with_mqtt(new_node()).start()
    with firefox(tmp_path / "profile") as driver:
        browser = Browser(driver)
        browser.open(node)
        browser.wait_for("The mesh is healthy")
        browser.find('header [href="#/topics"]').click()
        browser.find("[name=create]").click()
        browser.fill("dialog [name=topic]", "mqtt", Keys.ENTER)
        browser.wait_for("Topic mqtt", "h1")

        browser.find('.tabs [href$="/records"]').click()
        browser.wait_for("Waiting for records", "#reading")
        boiler = Device("boiler").connect(node)
        boiler.publish("boiler/note", MARKUP)
        boiler.publish("boiler/temp", '{"celsius": 61}')
        browser.wait_for("celsius", ".records .value")
        assert MARKUP in browser.texts(".records .value")

        browser.find('.tabs [href$="/keys"]').click()
        browser.wait_for("2 keys, live", "#reading")
        browser.find(".tree").send_keys(Keys.END)
        browser.wait_for("celsius: 61", ".key-panel")
        browser.find('.key-panel [href^="#/devices"]').click()
        wait_until(lambda: [row[:2] for row in browser.rows("Devices")] == [["boiler", "connected"]], "the device")
        browser.open(node, "topics/mqtt/plot")
        browser.find(".range .line")

        Sedge(node).run("consume", "mqtt", "-g", "g", "-e")
        browser.open(node, "groups/g")
        browser.find("[data-action=move]").click()
        browser.wait_for("read 2 records again", ".forecast")
        browser.submit()
        wait_until(lambda: [row[-1] for row in browser.rows("Partitions")] == ["2"], "the lag")

        node.kill()
        browser.wait_for("The present state is unknown", "#trouble")
