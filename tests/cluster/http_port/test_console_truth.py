"""A page of the console shows and claims only what is still so."""

import time
from pathlib import Path

import pytest
from selenium.webdriver.common.keys import Keys

from harness import Mesh, Node, Sedge, wait_until
from harness.browser import Browser, browser_fixture, chromium_fixture  # noqa: F401
from http_client import Api
from mqtt_support import Device, with_mqtt


def topic_with(node: Node, *lines: str) -> Sedge:
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", "-K", "|", stdin="\n".join(lines).encode())
    return sedge


def wait_for_retained(node: Node, *values: str) -> None:
    api = Api(node)
    wait_until(lambda: [each["value"] for each in api.get("/mqtt/retained")["messages"]] == list(values), str(values))


def test_an_empty_retained_value_is_called_cleared(new_node, browser: Browser) -> None:
    node = with_mqtt(new_node()).start()
    Device().connect(node).publish("lamp", "on", retain=True)
    browser.open(node, "retained")
    browser.find("[data-action=edit]").click()
    browser.fill("dialog [name=value]", Keys.DELETE)
    browser.submit()
    browser.wait_for("Cleared lamp.")
    wait_for_retained(node)

    browser.wait_for("No retained message matches")
    browser.fill("[name=filter]", "#/wrong", Keys.ENTER)
    browser.wait_for("filter", "#trouble")
    assert "No retained message" not in browser.visible_text() and browser.find("[name=filter]").is_displayed()


@pytest.mark.parametrize("action", ["publish", "edit"])
def test_a_write_to_a_retained_key_reaches_new_subscribers(new_node, browser: Browser, action: str) -> None:
    node = with_mqtt(new_node()).start()
    config = {"cleanup": "compact", "partitions_fixed": "true"} if action == "edit" else {}
    Api(node).ok("POST", "/topics", {"topic": "mqtt", "config": config})
    device = Device().connect(node)
    device.publish("lamp", "old", retain=True)
    device.publish("lamp", "passing")
    device.publish("plain", "old")
    wait_for_retained(node, "old")
    for key in ("plain", "lamp"):
        browser.open(node, f"topics/mqtt/keys?selected={key}")
        browser.wait_for(key, ".key-panel h2")
        browser.find(f"[data-action={action}]").click()
        browser.fill("dialog [name=value]", "new")
        browser.submit()
        browser.wait_for("at partition 0", ".key-panel [role=status]")
    browser.wait_for("The retained message is replaced.", ".key-panel")
    wait_for_retained(node, "new")
    assert Device().connect(node).subscribe("#").payloads(1) == [b"new"]
    if action == "edit":
        browser.wait_for("new", ".key-panel .value")
        browser.find("[data-action=delete]").click()
        browser.submit()
        wait_for_retained(node)


def test_the_tail_goes_on_while_its_form_is_changed(node: Node, browser: Browser) -> None:
    sedge = topic_with(node, "k|first")
    browser.open(node, "topics/t/records")
    browser.wait_for("first", ".records")
    browser.choose("[name=from]", "An offset")
    browser.choose("[name=from]", "The newest")
    sedge.run("produce", "t", stdin=b"second")
    browser.wait_for("second", ".records")


@pytest.mark.parametrize("view", ["records", "keys", "plot"])
def test_a_download_has_the_rows_of_the_form(node: Node, browser: Browser, tmp_path: Path, view: str) -> None:
    topic_with(node, "a|1", "b|2")
    browser.open(node, f"topics/t/{view}")
    browser.find(".records li, [role=treeitem], .range .line")
    browser.fill("[name=key]", "b")
    rows = browser.download(tmp_path / "csv").read_text().splitlines()[1:]
    assert [row.split(",")[-2:] for row in rows] == [["b", "2"]]
    assert "key=b" in browser.driver.current_url


def test_a_paused_page_calls_no_key_silent_for_the_pause(node: Node, browser: Browser) -> None:
    topic_with(node, "live|1")
    old = {"key": "dead", "value": "2", "timestamp_ms": int(time.time() - 3 * 3600) * 1000}
    Api(node).ok("POST", "/topics/t/records?input=json", old)
    browser.open(node, "topics/t/keys")
    browser.wait_for("2 keys, live", "#reading")
    browser.find("[name=live]").click()
    browser.wait_for("paused at", "#reading")
    browser.script("const now = Date.now; Date.now = () => now() + 2 * 3_600_000")
    browser.fill("[name=silent]", "1h")
    browser.wait_for("1 silent", "#silence")
    assert browser.texts("[role=treeitem] .name") == ["dead"]


def test_a_tapped_key_opens_in_view_on_a_phone(node: Node, browser: Browser) -> None:
    topic_with(node, *(f"key{n}|value {n}" for n in range(20)))
    browser.resize(360, 740, phone=True)
    browser.open(node, "topics/t/keys")
    browser.find("[role=treeitem]").click()
    browser.wait_for("value 0", ".key-panel")
    is_in_view = "const box = arguments[0].getBoundingClientRect(); return box.top >= 0 && box.bottom <= innerHeight"
    wait_until(lambda: browser.script(is_in_view, browser.find(".key-panel .value")), "the value in view")


def test_totals_without_a_partition_are_marked(new_node, browser: Browser) -> None:
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=3, replicas=1)
    api = Api(mesh.nodes[0])
    for partition in range(3):
        api.ok("POST", f"/topics/t/records?input=json&partition={partition}", [{"value": "x"}] * 10)
    browser.open(mesh.nodes[0], "topics")
    wait_until(lambda: [row[4] for row in browser.rows("Topics")] == ["30"], "all records")
    assert "≥" not in browser.visible_text()

    mesh.nodes[2].kill()
    wait_until(lambda: [row[4] for row in browser.rows("Topics")] == ["≥\xa020"], "the known records")
    for page in ("topics", "", "topics/t"):
        browser.open(mesh.nodes[0], page)
        browser.driver.refresh()
        browser.wait_for("leave out 1 partition", ".notice")
        assert browser.texts(".plot strong")[1].startswith("≥"), page
    assert sorted(row[6] for row in browser.rows("Partitions")) == ["10", "10", "–"]


def test_a_deleted_topic_leaves_nothing_on_its_page(node: Node, browser: Browser) -> None:
    topic_with(node, "k|1")
    browser.open(node, "topics/t")
    browser.wait_for("in sync")
    Api(node).ok("DELETE", "/topics/t")
    browser.wait_for("Not found", "#trouble")
    assert "in sync" not in browser.visible_text()


def test_a_changed_password_leads_to_the_sign_in_page(new_node, keys, browser: Browser) -> None:
    node = new_node(keys=keys).start()
    sedge = topic_with(node, "k|secret")
    sedge.run("user", "add", "ann", "--password-stdin", stdin=b"password 0")
    sedge.run("acl", "allow", "ann", "read", "--topic", "t")
    pages = {"topics/t/records": ".records li", "topics/t/keys?live=0": "[role=treeitem]", "topics": "tbody tr"}
    for number, (page, content) in enumerate(pages.items()):
        browser.open(node, page)
        browser.wait_for("Sign in", "h1")
        browser.sign_in("ann", f"password {number}")
        browser.find(content)
        sedge.run("user", "alter", "ann", "--password-stdin", stdin=f"password {number + 1}".encode())
        browser.wait_for("Sign in", "h1")
        assert browser.texts(content) == [] and browser.texts("#trouble") == [""]
