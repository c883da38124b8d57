"""The list of devices: their visits, their backlogs, and who may see it."""

import socket

from harness import Sedge, wait_until
from harness.users import add_user
from mqtt_support import Device, mosquitto, with_mqtt


def wait_for_client(node, name, **wanted):
    def matching():
        clients = Sedge(node).json("mqtt", "client", "list")["clients"]
        return next((each for each in clients if each["id"] == name and wanted.items() <= each.items()), None)

    return wait_until(matching, f"{name} has {wanted}")


def test_the_list_tells_when_and_why_a_device_has_left(new_node):
    node = with_mqtt(new_node("n1")).start()
    devices = {name: Device(name).connect(node) for name in ("polite", "cut", "twin", "kicked", "orphan")}
    assert wait_for_client(node, "polite", state="connected", disconnected_ms=None)["address"].startswith("127.")
    devices["polite"].disconnect()
    devices["cut"].paho.socket().shutdown(socket.SHUT_RDWR)
    devices["second"] = Device("twin").connect(node)
    Sedge(node).run("mqtt", "client", "disconnect", "kicked")
    polite = wait_for_client(node, "polite", state="departed", disconnect_reason="disconnected")
    assert polite["connected_ms"] <= polite["disconnected_ms"]
    wait_for_client(node, "cut", state="departed", disconnect_reason="connection lost")
    wait_for_client(node, "twin", state="connected", disconnect_reason="taken over")
    wait_for_client(node, "kicked", state="departed", disconnect_reason="closed by an operator")

    node.kill()
    node.start()
    wait_for_client(node, "orphan", state="departed", disconnect_reason="node lost")
    assert Sedge(node).json("mqtt", "client", "describe", "polite") == polite
    Sedge(node).run("mqtt", "client", "delete", "polite")
    assert Sedge(node).run("mqtt", "client", "describe", "polite", ok=False).returncode == 1


def test_a_granted_user_sees_the_backlog_that_a_device_then_gets(new_node, keys):
    node = with_mqtt(new_node("n1", keys=keys)).start()
    admin = Sedge(node)
    admin.run("user", "add", "valve", "--password-stdin", stdin=b"secret\n")
    for operation in ("read", "write"):
        admin.run("acl", "allow", "valve", operation, "--topic", "mqtt", "--key", "valve/#")
    valve = Device("valve", expiry_s=600)
    valve.paho.username_pw_set("valve", "secret")
    valve.connect(node).subscribe("+/set").subscribe("valve/+").disconnect()
    wait_for_client(node, "valve", state="absent")
    others = b"boiler/set=forbidden\nvalve/a/b=unwanted\n" * 5_000
    admin.run("produce", "mqtt", "-K", "=", stdin=b"valve/set=1\n" + others + b"valve/mode=2\n")
    for qos, value in (("0", "not kept"), ("1", "3")):
        mosquitto("pub", node, "-u", "valve", "-P", "secret", "-t", "valve/set", "-q", qos, "-m", value)
    wait_for_client(node, "valve", backlog=3, backlog_is_exact=True)

    viewer = Sedge(node, keys=add_user([node], "viewer", [("read", "topic", "*")]))
    advice = viewer.run("mqtt", "client", "list", ok=False).stderr.decode().split("`")[1]
    admin.run(*advice.split()[1:])
    assert viewer.json("mqtt", "client", "describe", "valve")["user"] == "valve"
    for words in (("consume", "__mqtt_sessions", "-e"), ("mqtt", "client", "delete", "valve")):
        assert b"only the admin" in viewer.run(*words, ok=False).stderr
    assert valve.connect(node).payloads(3) == [b"1", b"2", b"3"]
    wait_for_client(node, "valve", backlog=0)
