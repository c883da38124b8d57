"""The web console in Chromium, against real nodes."""

import subprocess

import pytest
from selenium.webdriver.common.keys import Keys

from backup_support import numbered
from harness import Client, Mesh, Sedge, wait_until
from harness.browser import MARKUP, browser_fixture, chromium_fixture  # noqa: F401
from harness.plain import add_entry
from http_client import Api
from link_support import create_link
from mqtt_support import Device, with_mqtt
from open_transaction import open_transaction


@pytest.fixture
def filled(node):
    """The topic "t" has the records 0 to 249, and the group "g" has read 50 of them."""
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin="\n".join(map(str, range(250))).encode())
    sedge.run("consume", "t", "-g", "g", "--count", "50")
    return node


def values(browser):
    return browser.texts(".records .value")


def counting_down(first, last):
    return [str(number) for number in range(first, last - 1, -1)]


def test_the_mesh_page_shows_leaders_and_a_dead_node(new_node, browser):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=6, replicas=3)
    browser.open(mesh.nodes[0])
    browser.wait_for("The mesh is healthy")
    wait_until(lambda: browser.texts(".mesh .leads") == ["2"] * 3, "two partitions for each leader")
    assert len(browser.texts(".mesh .link:not(.behind)")) == 3

    mesh.nodes[2].kill()
    browser.wait_for("The mesh needs attention")
    browser.wait_for("dead", ".mesh .node.bad")
    browser.wait_for(Sedge(mesh.nodes[0]).advice("node_dead").replace("`", "")[-30:], ".health li")
    wait_until(lambda: len(browser.texts(".mesh .link.behind")) == 2, "the links of the dead node")

    mesh.nodes[0].kill()
    browser.wait_for("does not respond", "#trouble")
    assert "state is unknown" in browser.visible_text() and "The mesh" not in browser.visible_text()
    links = browser.script("return [...document.querySelectorAll('#trouble a')].map(e => e.href)")
    assert links == [f"http://127.0.0.1:{each.port + 79}/#/" for each in mesh.nodes[1:]]
    mesh.nodes[0].start()
    wait_until(lambda: "The mesh" in browser.visible_text(), "the console goes on by itself")
    assert browser.texts("#trouble") == [""]


def test_topics_have_rates_and_groups_have_lag(filled, browser):
    browser.open(filled, "groups")
    wait_until(lambda: browser.rows("Groups") == [["g", "0", "200"]], "the group's lag")
    browser.find('a[href="#/groups/g"]').click()
    wait_until(lambda: browser.rows("Partitions") == [["t/0", "–", "50", "250", "200"]], "the lag by partition")

    browser.open(filled, "topics")
    browser.find("input[type=search]").send_keys("T")
    wait_until(lambda: [row[:5] for row in browser.rows("Topics")] == [["t", "in sync", "1", "1", "250"]], "the topic")
    with Client(filled) as client:

        def shows_a_rate():
            client.produce("t", b"more")
            return browser.texts(".plot strong")[0] not in ("–", "0/s")

        wait_until(shows_a_rate, "a rate above zero")
    assert browser.find(".plot .line").get_attribute("d")

    browser.open(filled, "topics/missing")
    browser.wait_for("missing", "#trouble")


def test_the_front_page_shows_free_disk_and_lagging_groups(filled, browser):
    Sedge(filled).run("consume", "t", "-g", "up-to-date", "-e")
    browser.open(filled)
    wait_until(lambda: browser.rows("Lagging groups") == [["g no members", "200"]], "only the group that lags")
    browser.wait_for("B free on ", ".disk")


def test_records_are_browsed_and_tailed(filled, browser):
    browser.open(filled, "topics/t/records")
    wait_until(lambda: values(browser) == counting_down(249, 230), "the newest records")
    Sedge(filled).run("produce", "t", stdin=b"250\n251\n")
    wait_until(lambda: values(browser) == counting_down(251, 230), "the live tail")

    browser.choose("[name=from]", "An offset")
    browser.find("[name=place]").send_keys("100", Keys.ENTER)
    wait_until(lambda: values(browser) == counting_down(199, 100), "a page from the offset")
    browser.wait_for("52 newer records remain")
    browser.find("p.controls button").click()
    wait_until(lambda: values(browser) == counting_down(251, 100), "the next page")

    browser.find("[name=partition]").send_keys("7", Keys.ENTER)
    browser.wait_for("partition", "#reading")
    assert values(browser) == []


def test_a_filter_finds_old_records_and_its_link_shows_the_same(node, browser):
    api = Api(node)
    api.ok("POST", "/topics", {"topic": "t"})
    noon_ms = 1_700_049_600_000  # 2023-11-15 12:00 UTC
    rare = [{"key": f"dev/{n % 2}/temp", "value": str(n), "timestamp_ms": noon_ms + n * 60_000} for n in range(6)]
    api.ok("POST", "/topics/t/records?input=json", [*rare, *[{"key": "other", "value": "x"}] * 3000])
    browser.set_time_zone("Asia/Kolkata")
    browser.open(node, "topics/t/records")
    browser.fill("[name=key]", "dev/1/#", Keys.ENTER)
    wait_until(lambda: values(browser) == ["5", "3", "1"], "the records of one device")
    browser.wait_for("2023-11-15 17:35:00.000 UTC+5:30", ".place")

    browser.fill("[name=since]", "2023-11-15 17:32")
    browser.fill("[name=until]", "2023-11-15 17:35", Keys.ENTER)
    wait_until(lambda: values(browser) == ["3"], "the records of the local time range")
    browser.set_time_zone("America/New_York")
    browser.driver.refresh()
    wait_until(lambda: values(browser) == ["3"], "the same records in another time zone")
    assert browser.find("[name=since]").get_attribute("value") == "2023-11-15 07:02"
    browser.driver.back()
    wait_until(lambda: values(browser) == ["5", "3", "1"], "the former view")

    browser.fill("[name=since]", "2023-02-31", Keys.ENTER)
    browser.wait_for("is not a time", "#reading")
    browser.open(node, "topics/t/records?key=dev/%23/temp")
    browser.wait_for("is invalid", "#reading")


def test_records_and_labels_stay_text(new_node, browser):
    node = new_node(options=["--label", "site=<b>oslo</b>"]).start()
    Sedge(node).run("topic", "create", "t")
    Sedge(node).run("produce", "t", "-K", "|", "-H", "<u>=<i>x</i>", stdin=f"{MARKUP}|{MARKUP}".encode())
    with Client(node) as client:
        client.produce("t", "a\x1b[2J\u202eb".encode())
        client.produce("t", b"\xff\x00")
    browser.open(node, "topics/t/records")
    wait_until(lambda: values(browser) == ["bytes ff 00", r"a\u001b[2J\u202eb", MARKUP], "the records as text")
    assert browser.texts(".records .key") == [MARKUP]
    assert browser.texts(".records .header") == ["<u>: <i>x</i>"]
    assert browser.texts("main :is(img, script, u, i)") == []

    browser.open(node)
    browser.wait_for("site=<b>oslo</b>", "table")
    browser.open(node, "groups/%3Cb%3Ex%3C%2Fb%3E")
    browser.wait_for("Group <b>x</b>", "h1")
    assert browser.texts("b") == []
    assert browser.script("return window.broken") is None


def test_every_page_fits_a_phone_and_loads_only_from_the_node(filled, browser):
    name = "long" * 60
    Sedge(filled).run("topic", "create", name)
    Sedge(filled).run("produce", name, stdin=b"x" * 5000)
    Sedge(filled).run("produce", name, "-K", "|", stdin=f'{name}|{{"{name}": 1}}'.encode())
    browser.resize(360, 740, phone=True)
    views = [f"topics/{name}{view}" for view in ["", "/records", f"/keys?selected={name}", "/plot"]]
    for page in ["", "topics", *views, "groups", "groups/g"]:
        browser.open(filled, page)
        browser.driver.refresh()
        browser.find("tbody tr, .records li, .key-panel .members")
        assert browser.script("return document.documentElement.scrollWidth") <= 360, page
        loaded = browser.script("return performance.getEntriesByType('resource').map(e => new URL(e.name).origin)")
        assert set(loaded) == {browser.script("return location.origin")}


def test_the_keyboard_reaches_the_records(filled, browser):
    def choose(text):
        wait_until(lambda: browser.press(Keys.TAB) or browser.focused() == text, f"the focus on {text}")

    browser.open(filled)
    choose("Topics")
    browser.press(Keys.ENTER)
    choose("t")
    Sedge(filled).run("produce", "t", stdin=b"250")
    browser.wait_for("251", "table")
    assert browser.focused() == "t", "a refresh keeps the focus"
    browser.press(Keys.ENTER)
    choose("Records")
    browser.press(Keys.ENTER)
    browser.find(".records li")
    choose("live")
    browser.press(Keys.SPACE)
    browser.wait_for("The tail is paused")


def test_with_keys_a_user_signs_in_and_sees_only_its_topics(new_node, keys, browser, tmp_path):
    certificate, key = tmp_path / "node.crt", tmp_path / "node.pem"
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    subprocess.run(
        [*request, "-subj", "/CN=node", "-out", certificate, "-keyout", key], check=True, capture_output=True
    )
    node = new_node(keys=keys, options=["--tls-cert", str(certificate), "--tls-key", str(key)]).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "open")
    sedge.run("topic", "create", "secret")
    sedge.run("user", "add", "viewer", "--password-stdin", stdin="pässword: 1".encode())
    sedge.run("acl", "allow", "viewer", "read", "--topic", "open")

    browser.open(node, "topics", scheme="https")
    browser.find("[name=user]").send_keys("viewer", Keys.TAB, "wrong", Keys.ENTER)
    wait_until(lambda: browser.texts(".refusal") != [""], "the refusal")
    browser.press("pässword: 1", Keys.ENTER)
    wait_until(lambda: [row[0] for row in browser.rows("Topics")] == ["open"], "the user's topics")
    assert browser.script("return [localStorage.length, sessionStorage.length, document.cookie]") == [0, 0, ""]

    sedge.run("user", "remove", "viewer")
    browser.wait_for("Sign in", "h1")
    assert browser.rows("Topics") == []


def test_an_open_transaction_is_shown_and_holds_the_tail(filled, browser):
    sedge = Sedge(filled)
    with open_transaction(sedge, "t", MARKUP, numbered(250, 300)):
        browser.open(filled, "transactions")
        wait_until(lambda: [row[:2] for row in browser.rows("Transactions")] == [[MARKUP, "open"]], "the transaction")
        browser.open(filled, "topics/t")
        wait_until(lambda: [row[-1] for row in browser.rows("Partitions")] == ["250"], "the stable end")
        browser.open(filled, "topics/t/records")
        browser.wait_for("An open transaction holds back", "#reading")
    browser.wait_for("New records appear", "#reading")
    browser.open(filled, "topics")
    browser.open(filled, "topics/t/records")
    wait_until(lambda: values(browser)[:1] == ["249"], "the newest records before the aborted ones")


def test_internal_topics_come_last(filled, browser):
    browser.open(filled, "topics")
    names = wait_until(lambda: [row[0] for row in browser.rows("Topics")], "the topics")
    assert [name[:2] for name in names] == ["t", "__"]


def test_a_retained_message_is_set_shown_as_text_and_cleared(new_node, browser):
    node = with_mqtt(new_node()).start()
    device = Device().connect(node).subscribe("#")
    browser.open(node, "retained")
    browser.find("[name=set]").click()
    browser.fill("dialog [name=mqtt-topic]", "<b>/a b&c")
    browser.fill("dialog [name=value]", "<i>")
    browser.submit()
    wait_until(lambda: [row[:2] for row in browser.rows("Retained messages")] == [["<b>/a b&c", "<i>"]], "the message")
    browser.find("[data-action=clear]").click()
    browser.submit()
    browser.wait_for("No retained message matches")
    assert device.payloads(2) == [b"<i>", b""]


def test_a_plain_socket_shows_its_settings_as_text_and_why_it_is_stuck(new_node, browser):
    node = new_node().start()
    add_entry(node, "cameras", "rep in", "-c", f"reply={MARKUP}")
    browser.open(node, "zmq")
    wait_until(lambda: [row[:2] for row in browser.rows("Entries")] == [["cameras", "stuck"]], "the entry")
    browser.find('a[href="#/zmq/cameras"]').click()
    browser.wait_for(f"reply={MARKUP}", ".facts")
    browser.wait_for("topic create t", ".notice")


def test_a_link_shows_its_lag_and_why_it_is_stalled(filled, new_node, browser):
    hub = new_node("hub")
    create_link(filled, "up", hub, "--push", "t")
    browser.open(filled, "links")
    browser.wait_for("Connection refused", ".stall")
    wait_until(lambda: [(row[1], row[-1]) for row in browser.rows("Links")] == [("stalled", "250")], "the lag")
    browser.find('a[href="#/links/up"]').click()
    hub.start()
    browser.wait_for("caught up", ".facts")
    wait_until(lambda: browser.rows("Topics") == [["t", "push →", "t", "–", "0", "0"]], "the link's topics")
