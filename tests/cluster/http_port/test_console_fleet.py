"""The console's pages of devices and of sites."""

import re

from selenium.webdriver.common.keys import Keys

from harness import Node, Sedge, wait_until
from harness.browser import MARKUP, Browser, browser_fixture, chromium_fixture  # noqa: F401
from harness.plain import add_entry
from http_client import Api
from link_support import create_link
from mqtt_support import Device, mosquitto, with_mqtt
from mqtt_wire import Wire, connect
from open_transaction import open_transaction

PHONE_PX = 360


def wait_for_rows(browser: Browser, table: str, *rows: list[str]) -> None:
    """Compares the first two cells."""
    wait_until(lambda: [row[:2] for row in browser.rows(table)] == list(rows), f"{rows} in {table}")


def facts(browser: Browser) -> dict[str, str]:
    browser.find(".facts")
    return dict(zip(browser.texts(".facts dt"), browser.texts(".facts dd"), strict=True))


def confirm(browser: Browser, action: str) -> None:
    browser.find(f"[data-action={action}]").click()
    browser.submit()


def respond_with(browser: Browser, body: object) -> None:
    """The page gets this response to all further requests."""
    browser.find("h1")
    browser.script("const body = arguments[0]; window.fetch = async () => Response.json(body)", body)


def assert_fits_a_phone(browser: Browser, page: str) -> None:
    assert browser.script("return document.documentElement.scrollWidth") <= PHONE_PX, page
    tabs = "[...document.querySelectorAll('header nav a')]"
    ends = browser.script(f"return {tabs}.map(e => e.getBoundingClientRect().right)")
    assert all(0 < end <= PHONE_PX for end in ends), page


def test_devices_show_when_and_why_they_left(new_node, browser: Browser) -> None:
    node = with_mqtt(new_node()).start()
    Device(MARKUP, expiry_s=600).connect(node).subscribe("plant/#").disconnect()
    meter = Device("meter").connect(node)
    meter.publish("plant/a", "1")
    browser.open(node, "devices")
    wait_for_rows(browser, "Devices", [MARKUP, "absent"], ["meter", "connected"])
    browser.wait_for("s ago disconnected", "td")
    browser.find("td a").click()
    wait_for_rows(browser, "Subscriptions", ["plant/#", "1"])
    assert facts(browser)["Address"].startswith("127.0.0.1")
    assert facts(browser)["Backlog"] == "1"
    assert browser.texts("main :is(img, script)") == []

    browser.open(node, "devices/meter")
    browser.wait_for("ends with the connection", ".facts")
    confirm(browser, "disconnect")
    browser.wait_for("departed", ".facts")
    meter.disconnect()
    confirm(browser, "delete")
    wait_for_rows(browser, "Devices", [MARKUP, "absent"])

    respond_with(browser, Api(node).get("/mqtt/clients")["clients"][0] | {"backlog_is_exact": False})
    browser.find("td a").click()
    assert facts(browser)["Backlog"] == "1+"


def test_the_filter_finds_a_device_beyond_the_first_thousand(new_node, browser: Browser) -> None:
    node = with_mqtt(new_node()).start()
    for first in range(0, 1010, 101):
        for client in [Wire(node).send(connect(f"Meter{n:04}")) for n in range(first, first + 101)]:
            assert client.connack() == 0
            client.close()
    browser.open(node, "devices")
    browser.wait_for("Only the first 1,000 devices")
    browser.fill("input[type=search]", "meter1009")
    wait_for_rows(browser, "Devices", ["Meter1009", "departed"])
    assert "Only the first" not in browser.visible_text()


def test_a_key_leads_to_the_devices_that_it_names(new_node, browser: Browser) -> None:
    node = with_mqtt(new_node()).start()
    devices = [Device(name).connect(node) for name in ("<b>", "<b>2")]
    devices[0].publish("plant/<b>/temp", "1", UserProperty=("sedge.writer", "forged"))
    browser.open(node, "topics/mqtt/keys?selected=plant/<b>/temp")
    browser.find('.key-panel a[href^="#/devices"]').click()
    wait_for_rows(browser, "Devices", ["<b>", "connected"])
    browser.wait_for("that plant/<b>/temp names", ".of-key")


def test_a_stamped_key_leads_to_its_writers_devices(new_node, keys, browser: Browser) -> None:
    node = with_mqtt(new_node(keys=keys)).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "mqtt", "--config", "stamp_writer=true")
    for user in ("ann", "bob"):
        sedge.run("user", "add", user, "--password-stdin", stdin=b"password 1")
    sedge.run("acl", "allow", "*", "write", "--topic", "mqtt")
    for topic in ("mqtt", "__mqtt_sessions"):
        sedge.run("acl", "allow", "bob", "read", "--topic", topic)
    for client, user, key in (("press", "ann", "hall/gate"), ("gate", "bob", "other")):
        mosquitto("pub", node, "-i", client, "-u", user, "-P", "password 1", "-q", "1", "-t", key, "-m", "1")
    browser.open(node, "topics/mqtt/keys?selected=hall/gate")
    browser.sign_in("bob", "password 1")
    browser.find('.key-panel a[href^="#/devices"]').click()
    wait_for_rows(browser, "Devices", ["press", "departed"])
    browser.wait_for("The user ann wrote hall/gate", ".of-key")


def test_a_user_is_told_which_permission_shows_the_devices(new_node, keys, browser: Browser) -> None:
    node = with_mqtt(new_node(keys=keys)).start()
    sedge = Sedge(node)
    sedge.run("user", "add", "ann", "--password-stdin", stdin=b"password 1")
    sedge.run("acl", "allow", "ann", "read", "--topic", "*")
    browser.resize(PHONE_PX, 740, phone=True)
    browser.open(node, "devices")
    browser.sign_in("ann", "password 1")
    browser.wait_for("read --topic __mqtt_sessions", ".rejection code")
    assert_fits_a_phone(browser, "rejection")
    sedge.run("acl", "allow", "ann", "read", "--topic", "__mqtt_sessions")
    browser.open(node, "sites")
    browser.wait_for("No site has a link")
    assert browser.texts("main button") == []
    browser.open(node, "devices")
    browser.wait_for("The mesh knows no MQTT client")


def test_a_site_is_shown_expected_and_forgotten(new_node, browser: Browser) -> None:
    hub, site = new_node("hub").start(), new_node("site").start()
    Sedge(site).run("topic", "create", "t")
    create_link(site, "hub", hub, "--push", "t", "--keep-alive", "5s")
    name = wait_until(lambda: Api(hub).get("/sites")["sites"], "the site")[0]["name"]
    browser.open(hub, "sites")
    wait_until(lambda: any({name, "caught up", "1 of 1"} <= set(row) for row in browser.rows("Sites")), "the site")
    assert browser.texts("[aria-label=Sites] th")[:4] == ["Site", "Last heard", "State", "Complete until"]
    assert re.search(r"\d\d:\d\d:\d\d$", browser.rows("Sites")[0][3]), "a time, which does not age between two reports"
    site.kill()
    browser.find("[data-action=expect]").click()
    browser.press("oslo*", Keys.TAB, "soon", Keys.ENTER)
    browser.wait_for("duration", ".refusal")
    browser.fill("[name=within]", "3h", Keys.ENTER)
    wait_for_rows(browser, "Expectations", ["oslo*", "3 h"])
    confirm(browser, "forget")
    wait_until(lambda: not browser.texts("dialog"), "the change")

    browser.wait_for("overdue", "td .badge.warn")
    browser.find("td a").click()
    browser.wait_for("The figures below are from its last report")
    shown = facts(browser)
    assert (shown["Keep-alive or round"], shown["Devices"]) == ("5 s", "0 connected, 0 absent")
    assert shown["Disk free"].endswith("B") and shown["On the line this month"].endswith("B")
    confirm(browser, "forget")
    browser.wait_for("No site has a link")
    assert browser.rows("Expectations") == []
    browser.open(hub, f"sites/{name}")
    browser.wait_for("Not found", ".rejection")
    Sedge(hub).run("site", "expect", "bergen", "--within", "1h")
    browser.open(hub, "sites/bergen")
    browser.wait_for("Expected, but never heard")


def test_among_4000_sites_the_silent_come_first(node: Node, browser: Browser) -> None:
    now_ms = 1_700_000_000_000
    usual = {"state": "caught_up", "mesh_id": "5e" * 16, "release": "1.0.0", "problems": [], "silent_ms": 0}
    usual |= {"last_heard_ms": now_ms, "complete_until_ms": now_ms, "lag_records": 0, "lag_bytes": 0, "gap_records": 0}
    sites = [usual | {"name": f"shop{n}", "interval_ms": 5000} for n in range(4000)]
    sites[2000] |= {"name": MARKUP, "release": MARKUP, "problems": [MARKUP]}
    sites[3000] |= {"state": "silent", "last_heard_ms": now_ms - 600_000, "silent_ms": 600_000}
    browser.resize(PHONE_PX, 740, phone=True)
    browser.open(node, "links")
    respond_with(browser, {"sites": sites, "expectations": [], "now_ms": now_ms, "warnings": []})
    browser.open(node, "sites")
    browser.wait_for("the first 200 of 4,000 sites")
    assert [row[:3] for row in browser.rows("Sites")[:2]] == [
        ["shop3000", "10 min ago", "silent"],
        [MARKUP, "0 s ago", "caught up"],
    ]
    assert browser.texts(".tally .badge") == ["1 silent", "3,999 caught up"]
    assert_fits_a_phone(browser, "sites")
    browser.fill("input[type=search]", "3999")
    wait_for_rows(browser, "Sites", ["shop3999", "0 s ago"])

    respond_with(browser, sites[2000] | {"state": "silent", "silent_ms": 600_000})
    browser.find("td a").click()
    browser.wait_for("Silent for at least 10 min")
    assert facts(browser)["Release"] == MARKUP
    assert_fits_a_phone(browser, "site")


def test_pages_with_long_names_fit_a_phone(new_node, browser: Browser) -> None:
    node, name = with_mqtt(new_node()).start(), "long" * 15
    Sedge(node).run("topic", "create", "t")
    device = Device(name, expiry_s=600).connect(node).subscribe(name)
    device.publish(name, name, retain=True)
    device.disconnect()
    add_entry(node, name, "rep in")
    create_link(node, name, new_node("hub"), "--push", "t")
    browser.resize(PHONE_PX, 740, phone=True)
    lists = ["devices", "zmq", "links"]
    with open_transaction(Sedge(node), "t", name, b"x\n"):
        for page in [*lists, *(f"{each}/{name}" for each in lists), "retained", "transactions", f"topics/{name}"]:
            browser.open(node, page)
            browser.find(f'header [href="#/{page.split("/")[0]}"][aria-current=page]')
            browser.find("tbody tr, .facts, #trouble:not([hidden])")
            assert_fits_a_phone(browser, page)


def test_a_loss_is_shown_and_acknowledged(node, browser: Browser) -> None:
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"read\nlost\n")
    sedge.run("consume", "t", "-g", "late", "-n", "1")
    sedge.run("topic", "purge", "t")
    browser.open(node, "")
    wait_for_rows(browser, "Losses", ["t", "1"])
    confirm(browser, "acknowledge")
    browser.wait_for("The mesh is healthy")
