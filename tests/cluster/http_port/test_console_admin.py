"""The console creates topics and moves groups."""

from selenium.webdriver.common.keys import Keys

from harness import Node, Sedge, wait_until
from harness.browser import Browser, browser_fixture, chromium_fixture  # noqa: F401
from http_client import Api


def test_a_topic_is_created(node: Node, browser: Browser) -> None:
    browser.open(node, "topics")
    browser.find("[name=create]").click()
    browser.fill("dialog [name=topic]", "no spaces", Keys.ENTER)
    browser.wait_for("name", ".refusal")
    browser.fill("dialog [name=topic]", "settings")
    browser.fill("dialog [name=partitions]", "3")
    browser.fill("dialog [name=retention]", "30d")
    browser.find("dialog [name=compact]").click()
    browser.submit()
    wait_until(lambda: len(browser.rows("Partitions")) == 3, "the new topic's page")
    config = Api(node).get("/topics/settings")["config"]
    assert [config[key] for key in ("cleanup", "retention", "partitions_fixed")] == ["compact,delete", "30d", "true"]


def test_creating_a_topic_needs_the_permission(new_node, keys, browser: Browser) -> None:
    node = new_node(keys=keys).start()
    sedge = Sedge(node)
    sedge.run("user", "add", "ann", "--password-stdin", stdin=b"password 1")
    browser.open(node, "topics")
    browser.sign_in("ann", "password 1")
    browser.wait_for("There are no topics")
    assert browser.texts("main button") == []

    sedge.run("acl", "allow", "ann", "manage", "--topic", "ann.*")
    browser.open(node, "topics?find=ann")
    browser.find("[name=create]").click()
    browser.fill("dialog [name=topic]", "bob.t", Keys.ENTER)
    browser.wait_for("manage", ".refusal")
    browser.fill("dialog [name=topic]", "ann.t", Keys.ENTER)
    browser.wait_for("Topic ann.t", "h1")


def test_a_group_is_moved_after_a_forecast(node: Node, browser: Browser) -> None:
    api, noon_ms = Api(node), 1_700_049_600_000  # 2023-11-15 12:00 UTC
    api.ok("POST", "/topics", {"topic": "t"})
    records = [{"value": "x", "timestamp_ms": noon_ms + n * 60_000} for n in range(10)]
    api.ok("POST", "/topics/t/records?input=json", records)
    Sedge(node).run("consume", "t", "-g", "g", "-n", "4")

    def committed() -> list[str]:
        return [row[2] for row in browser.rows("Partitions")]

    browser.open(node, "groups/g")
    browser.find("[data-action=move]").click()
    browser.wait_for("The group will read 4 records again.", ".forecast")
    browser.choose("dialog [name=to]", "The end")
    browser.wait_for("The group will skip 6 records.", ".forecast")
    browser.choose("dialog [name=to]", "An offset")
    browser.fill("dialog [name=place]", "99", Keys.ENTER)
    browser.wait_for("99", ".refusal")
    assert api.get("/groups/g")["partitions"][0]["committed"] == 4
    browser.choose("dialog [name=to]", "A time")
    browser.fill("dialog [name=place]", "2023-11-15 12:05")
    browser.wait_for("The group will skip 1 record.", ".forecast")
    browser.submit()
    wait_until(lambda: committed() == ["5"], "the new offset")

    with Sedge(node).spawn("consume", "t", "-g", "g") as member:
        try:
            browser.wait_for("Stop its members first")
            assert not browser.find("[data-action=move]").is_enabled()
        finally:
            member.terminate()
