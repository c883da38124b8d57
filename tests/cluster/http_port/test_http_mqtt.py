"""MQTT clients and rules through the JSON API."""

from urllib.parse import quote

from harness import Sedge, wait_until
from http_client import Api
from mqtt_support import Device, stored, with_mqtt


def test_clients_are_listed_in_pages_and_described(new_node):
    node = with_mqtt(new_node()).start()
    api = Api(node)
    assert api.get("/mqtt/clients") == {"clients": [], "more": False}
    odd = "hall/ä 1?"
    for name in ("a", "ab", odd):
        Device(name, expiry_s=600).connect(node).subscribe("t/#").disconnect()
    Device("gone").connect(node).disconnect()
    sensor = Device("sensor").connect(node)
    sensor.publish("t/1", "1")

    def page(query):
        found = api.get(f"/mqtt/clients?limit=2{query}")
        return [(each["id"], each["state"], each["backlog"]) for each in found["clients"]], found["more"]

    wait_until(lambda: page("&after=ab") == ([("gone", "departed", 0), (odd, "absent", 1)], True), "the second page")
    assert page("&after=gone") == ([(odd, "absent", 1), ("sensor", "connected", 0)], False)
    assert page("") == ([("a", "absent", 1), ("ab", "absent", 1)], True)
    assert page("&find=ABSENT") == ([("a", "absent", 1), ("ab", "absent", 1)], True)
    assert page("&find=absent&after=a") == ([("ab", "absent", 1), (odd, "absent", 1)], False)
    assert page("&id=a&id=gone&user=nobody") == ([("a", "absent", 1), ("gone", "departed", 0)], False)
    described = api.get(f"/mqtt/clients/{quote(odd, safe='')}")
    assert described == Sedge(node).json("mqtt", "client", "describe", odd)
    assert described["subscriptions"] == [{"filter": "t/#", "qos": 1}]
    assert api.refusal("GET", "/mqtt/clients/aa").startswith("404")


def test_a_client_is_disconnected_and_its_session_deleted(new_node):
    node = with_mqtt(new_node()).start()
    api, boiler = Api(node), Device("boiler", expiry_s=600).connect(node)
    assert api.ok("POST", "/mqtt/clients/boiler/disconnect") == {"id": "boiler", "changed": True}
    wait_until(lambda: api.get("/mqtt/clients/boiler")["state"] == "absent", "the session is absent")
    assert not api.ok("POST", "/mqtt/clients/boiler/disconnect")["changed"]
    assert boiler.connect(node).has_session
    api.ok("DELETE", "/mqtt/clients/boiler")
    wait_until(lambda: api.status("/mqtt/clients/boiler") == 404, "the session has ended")
    assert not boiler.connect(node).has_session


def test_rules_are_added_and_removed(new_node):
    node = with_mqtt(new_node()).start()
    api = Api(node)
    assert "'#'" in api.refusal("POST", "/mqtt/rules", {"filter": "a/#/b", "topic": "t"})
    api.ok("POST", "/mqtt/rules", {"filter": "a/#", "topic": "t"})
    assert api.get("/mqtt/rules")["rules"] == [{"filter": "a/#", "topic": "t", "from": "mesh"}]
    Device().connect(node).publish("a/b", "1")
    assert stored(node, "t") == [("a/b", "1")]
    assert api.ok("DELETE", "/mqtt/rules?filter=a/%23") == {"rules": [], "changed": True}


def test_only_the_admin_sees_clients(new_node, keys):
    node = with_mqtt(new_node(keys=keys)).start()
    Sedge(node).run("user", "add", "ann", "--password-stdin", stdin=b"hers\n")
    Sedge(node).run("acl", "allow", "ann", "manage", "--topic", "*")
    boiler = Device("boiler")
    boiler.paho.username_pw_set("ann", "hers")
    boiler.connect(node)
    api = Api(node, "ann:hers")
    for method, path in (("GET", "/mqtt/clients"), ("POST", "/mqtt/clients/boiler/disconnect")):
        assert api.refusal(method, path).startswith("403 not_authorized")


def test_a_link_starts_at_the_end_or_at_a_time(node):
    link = {"link": "up", "remotes": ["127.0.0.1:1"], "push": ["t"], "paused": True, "replace": True}
    api = Api(node)
    assert api.ok("POST", "/links", {**link, "from_end": True})["from_end"]
    assert api.ok("POST", "/links", {**link, "from_ms": 1_000})["from_ms"] == 1_000
    assert "not at both" in api.refusal("POST", "/links", {**link, "from_ms": 1_000, "from_end": True})
