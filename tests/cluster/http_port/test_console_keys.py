"""The console's tree of keys, and its forms that write."""

import time
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from harness import Node, Sedge, wait_until
from harness.browser import MARKUP, Browser, browser_fixture, chromium_fixture  # noqa: F401
from http_client import Api

SETTINGS = {"cleanup": "compact", "partitions_fixed": "true"}


def topic_with(node: Node, values: dict[str, str], **config: str) -> Api:
    api = Api(node)
    api.ok("POST", "/topics", {"topic": "t", "partitions": 2, "config": config})
    write(api, values)
    return api


def write(api: Api, values: dict[str, str]) -> None:
    api.ok("POST", "/topics/t/records?input=json", [{"key": key, "value": value} for key, value in values.items()])


def tree(browser: Browser) -> list[tuple[str, str]]:
    texts = browser.texts("[role=treeitem] :is(.name, samp)")
    return list(zip(texts[::2], texts[1::2], strict=True))


def test_the_tree_follows_changes_and_the_keyboard(node: Node, browser: Browser) -> None:
    api = topic_with(node, {"dev/10": "ten", "dev/9": "nine", "dev": "all", "<b>": MARKUP})
    api.ok("POST", "/topics/t/records?input=json", {"key_base64": "/w==", "value": "bytes"})
    browser.open(node, "topics/t/keys")
    others = [("<b>", MARKUP), ("dev", "all")]
    wait_until(lambda: tree(browser) == [*others, ("9", "nine"), ("10", "ten"), ("base64 /w==", "bytes")], "the keys")
    write(api, {"dev/9": '{"a": {"b": 1}}', "dev/2": "two"})
    api.ok("DELETE", "/topics/t/keys/dev/10")
    wait_until(lambda: tree(browser)[:-1] == [*others, ("2", "two"), ("9", '{"a": {"b": 1}}')], "the changes")

    browser.find("[name=find]").send_keys(Keys.ENTER)
    browser.press(Keys.DOWN, Keys.DOWN, Keys.LEFT)
    assert tree(browser)[:-1] == others
    browser.press(Keys.RIGHT, Keys.RIGHT, Keys.DOWN, Keys.TAB, Keys.TAB, Keys.ENTER)
    browser.wait_for("b: 1", ".key-panel .leaf")
    write(api, {"dev/9": '{"a": {"b": 2}}'})
    browser.wait_for("b: 2", ".key-panel .leaf")
    assert browser.focused().startswith("a: "), "a new value keeps the folds and the focus"

    wait_until(lambda: browser.driver.current_url.endswith("keys?selected=dev/9"), "the key in the link")
    browser.driver.refresh()
    browser.wait_for("dev/9", ".key-panel h2")
    browser.fill("[name=key]", "dev/+", Keys.ENTER)
    wait_until(lambda: [name for name, _ in tree(browser)] == ["dev", "2", "9"], "the keys of the filter")
    assert browser.texts("main :is(img, script, b)") == []


def test_values_have_ages_and_silent_keys_are_listed(node: Node, browser: Browser) -> None:
    api = topic_with(node, {"dev/live": "1"})
    old = {"key": "dev/dead", "value": "2", "timestamp_ms": int(time.time() - 3 * 3600) * 1000}
    api.ok("POST", "/topics/t/records?input=json", old)
    browser.open(node, "topics/t/keys")
    browser.wait_for("3 h ago", ".tree .age")
    browser.fill("[name=silent]", "soon")
    browser.wait_for("Write a duration", "#silence")
    browser.fill("[name=silent]", "1h")
    browser.driver.refresh()
    wait_until(lambda: tree(browser) == [("dev", ""), ("dead", "2")], "only the silent key")
    write(api, {"dev/dead": "3"})
    browser.wait_for("0 silent", "#silence")
    browser.fill("[name=silent]", "1s")
    wait_until(lambda: tree(browser)[1:] == [("dead", "3"), ("live", "1")], "keys that fall silent")


def test_many_keys_take_few_rows_and_the_limit_is_named(node: Node, browser: Browser, tmp_path: Path) -> None:
    api = topic_with(node, {f"dev/{n} +%": "0" for n in range(10_000)}, cleanup="compact")
    write(api, {"dev/last": "0"})
    browser.open(node, "topics/t/keys")
    browser.wait_for("10,001 keys, live", "#reading")
    assert len(tree(browser)) < 100
    browser.find(".tree").send_keys(Keys.END)
    write(api, {f"dev/{n} +%": "1" for n in range(10_000)})
    wait_until(lambda: tree(browser)[-2:] == [("9999 +%", "1"), ("last", "0")], "the changes at the end")
    browser.fill("[name=find]", "/777 ")
    wait_until(lambda: len(tree(browser)) == 12, "the keys that contain the text")
    assert len(browser.download(tmp_path / "csv").read_text().splitlines()) == 12

    for batch in range(4):
        write(api, {f"more/{batch}/{n}": "0" for n in range(10_000)})
    browser.wait_for("the limit is 50,000 keys", ".notice")


def test_an_edit_does_not_overwrite_a_change_unseen(node: Node, browser: Browser) -> None:
    key = "a/../b?c#"
    api = topic_with(node, {key: "1", "..": "dots"}, **SETTINGS)

    def stored() -> dict[str, str]:
        return {each["key"]: each["value"] for each in api.get("/topics/t/keys")["records"]}

    browser.open(node, "topics/t/keys?selected=a/../b%3Fc%23")
    browser.find("[data-action=edit]").click()
    browser.fill("dialog [name=value]", "{mine")
    browser.submit()
    browser.wait_for("looks like JSON, but is not valid", ".refusal")
    browser.fill("dialog [name=value]", "mine")
    write(api, {key: "theirs"})
    browser.submit()
    browser.wait_for("Someone else has changed this key", ".refusal")
    assert browser.texts("dialog .value") == [stored()[key]] == ["theirs"]
    browser.submit()
    browser.wait_for("mine", ".key-panel .value")

    browser.find("[data-action=delete]").click()
    browser.submit()
    browser.wait_for("has no value", ".key-panel")
    assert stored() == {"..": "dots"}
    browser.open(node, "topics/t/keys?selected=..")
    browser.find("[data-action=publish]")
    assert browser.texts("[data-action=delete]") == [], "a browser would resolve the dots, and address the topic"


def test_an_edit_that_the_node_cannot_check_is_refused(node: Node, browser: Browser) -> None:
    api = topic_with(node, {"k": "1"}, cleanup="compact")
    browser.open(node, "topics/t/keys?selected=k")
    browser.find("[data-action=edit]").click()
    browser.fill("dialog [name=value]", "mine")
    write(api, {"k": "theirs"})
    browser.submit()
    browser.wait_for("partitions_fixed=true", ".refusal")
    assert api.get("/topics/t/keys/k?format=json")["value"] == "theirs"


def test_a_record_is_published_and_a_topic_is_configured(node: Node, browser: Browser) -> None:
    api = topic_with(node, {"k": "first"})
    browser.open(node, "topics/t/records")
    browser.find("[name=publish]").click()
    browser.press("k", Keys.TAB, "blå", Keys.TAB, Keys.TAB, "unit=a=b", Keys.TAB, Keys.ENTER)
    browser.wait_for("Published at partition", ".saved")
    record = api.get("/topics/t/keys/k?format=json")
    assert (record["value"], record["headers"]) == ("blå", {"unit": "a=b"})

    browser.open(node, "topics/t")
    browser.find("[data-name=retention]").click()
    browser.press(Keys.END, "?", Keys.ENTER)
    browser.wait_for("retention", ".refusal")
    browser.fill("dialog [name=value]", "3d", Keys.ENTER)
    wait_until(lambda: ["retention", "3d", "Edit"] in browser.rows("Configuration"), "the new setting")
    assert api.get("/topics/t")["config"]["retention"] == "3d"


def test_only_a_permission_brings_controls_that_write(new_node, keys, browser: Browser) -> None:
    node = new_node(keys=keys).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "--config", "cleanup=compact", "--config", "partitions_fixed=true")
    sedge.run("produce", "t", "-K", "|", stdin=b"dev/ann/limit|1\ndev/bob/limit|2\n")
    sedge.run("user", "add", "ann", "--password-stdin", stdin=b"password 1")
    sedge.run("acl", "allow", "ann", "read", "--topic", "t")
    browser.open(node, "topics/t")
    browser.sign_in("ann", "password 1")
    browser.wait_for("cleanup", "table")
    assert browser.texts("main button") == []

    sedge.run("acl", "allow", "*", "write", "--topic", "t*", "--key", "dev/{user}/#")
    browser.open(node, "topics/t/keys?selected=dev/ann/limit")
    browser.find("[data-action=edit]").click()
    browser.fill("dialog [name=value]", "7")
    browser.submit()
    browser.wait_for("7", ".key-panel .value")
    browser.find(".tree").send_keys(Keys.END)
    browser.wait_for("dev/bob/limit", ".key-panel h2")
    assert browser.texts(".key-panel button") == []

    browser.find("[name=publish]").click()
    browser.wait_for("You may write these keys: dev/ann/#", "dialog")
    browser.press("dev/bob/limit", Keys.ENTER)
    browser.wait_for("dev/bob/limit", ".refusal")
    sedge.run("acl", "allow", "ann", "manage", "--topic", "t")
    browser.open(node, "topics/t")
    browser.find("[data-name=retention]")
