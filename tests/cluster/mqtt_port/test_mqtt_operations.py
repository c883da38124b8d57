"""What an operator does at a site whose devices stay on: rules, partitions, users, restores and outages."""

import shutil
import signal

import pytest

import mqtt_wire as wire
from harness import Mesh, Sedge, wait_until
from mqtt_support import Device, mosquitto, stored, with_mqtt
from mqtt_wire import Wire


def mqtt_mesh(new_node):
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes:
        with_mqtt(node)
    return mesh.start()


def absent_subscriber(node, topic_filter, name="panel"):
    device = Device(name, expiry_s=3_600).connect(node).subscribe(topic_filter)
    device.disconnect()
    return device


def clients(node):
    return {each["id"]: each for each in Sedge(node).json("mqtt", "client", "list")["clients"]}


def test_an_absent_subscriber_gets_each_topic_in_order_through_new_rules_and_partitions(new_node):
    first, second, third = mqtt_mesh(new_node).nodes
    panel = absent_subscriber(first, "plant/+")
    sensor, sedge = Device("sensor").connect(second), Sedge(second)
    changes = [
        ("mqtt", "rule", "add", "plant/#", "plant"),
        ("topic", "alter", "plant", "partitions=4"),
        ("mqtt", "rule", "remove", "plant/#"),
        ("mqtt", "rule", "list"),
    ]
    topics = [f"plant/{number}" for number in range(5)]

    def arrives_in(topic, payload):
        sensor.publish("plant/a/probe", payload)
        return payload.encode() in sedge.run("consume", topic, "-e", ok=False).stdout

    for step, change in enumerate(changes):
        for number in range(step * 10, step * 10 + 10):
            for topic in topics:
                sensor.publish(topic, str(number))
        sedge.run(*change)
        wait_until(lambda step=step: arrives_in("plant" if step < 2 else "mqtt", f"probe {step}"), "the rule holds")
    assert sum(key in topics for key, _ in stored(first, "plant")) == 100
    got = {topic: [] for topic in topics}
    panel.connect(third)
    for _ in range(200):
        message = panel.next()
        got[message.topic].append(int(message.payload))
    assert got == {topic: list(range(40)) for topic in topics}


def test_a_rule_is_checked_listed_and_kept_across_a_restart(new_node):
    node = with_mqtt(new_node()).start()
    sedge = Sedge(node)
    assert b"'#'" in sedge.run("mqtt", "rule", "add", "a/#/b", "t", ok=False).stderr
    sedge.run("mqtt", "rule", "add", "a/#", "wide")
    sedge.run("mqtt", "rule", "add", "a/b", "narrow")
    node.restart()
    assert [each["topic"] for each in sedge.json("mqtt", "rule", "list")["rules"]] == ["narrow", "wide"]
    mosquitto("pub", node, "-q", "1", "-t", "a/b", "-m", "1")
    assert stored(node, "narrow") == [("a/b", "1")]


def test_the_only_member_of_a_share_gets_its_backlog_in_order(new_node):
    node = with_mqtt(new_node()).start()
    worker = absent_subscriber(node, "$share/workers/orders")
    mosquitto("pub", node, "-q", "1", "-t", "orders", "-l", stdin=b"".join(b"%d\n" % n for n in range(200)))
    assert worker.connect(node).payloads(200) == [b"%d" % n for n in range(200)]


def test_a_topic_with_one_partition_keeps_the_order_of_a_sparkplug_node(new_node):
    node = with_mqtt(new_node(), "--default-partitions", "4").start()
    Sedge(node).run("topic", "create", "sparkplug", "-p", "1")
    Sedge(node).run("mqtt", "rule", "add", "spBv1.0/#", "sparkplug")
    host, edge = absent_subscriber(node, "spBv1.0/#"), Device("edge").connect(node)
    for number in range(60):
        edge.publish(f"spBv1.0/plant/DDATA/edge/device-{number % 7}", str(number))
    assert host.connect(node).payloads(60) == [b"%d" % n for n in range(60)]


def test_a_retained_message_follows_the_backlog_at_a_resubscribe(new_node):
    node = with_mqtt(new_node()).start()
    absent_subscriber(node, "plug")
    plug = Device("plug-1").connect(node)
    for state in ("old", "new"):
        plug.publish("plug", state, retain=True)
    line = Wire(node).send(wire.connect("panel", persistent=True), wire.subscribe("plug", qos=1))
    states = []
    while len(states) < 3:
        packet = line.receive()
        if packet.kind == wire.PUBLISH:
            states.append(packet.body[-3:])
    assert states == [b"old", b"new", b"new"]


def test_what_a_paused_node_reads_late_does_not_follow_newer_messages(new_node):
    first, second, paused = mqtt_mesh(new_node).nodes
    panel = Device("panel").connect(first).subscribe("plug")
    line = Wire(paused).send(wire.connect("plug"))
    assert line.connack() == 0
    assert line.send(wire.publish("plug", b"1", 1)).outcome(wire.PUBACK) == 0
    paused.process.send_signal(signal.SIGSTOP)
    line.send(wire.publish("plug", b"2", 1, 2)).close()
    Device("plug").connect(second).publish("plug", "3")
    paused.process.send_signal(signal.SIGCONT)
    Device().connect(paused).publish("plug", "end")
    assert [each.payload for each in panel.until()] == [b"1", b"3"]


def test_an_absent_subscriber_keeps_its_queue_through_a_new_rule_and_a_restore(new_node, tmp_path):
    old, new = (with_mqtt(new_node(name)).start() for name in ("old", "new"))
    panel, sensor = absent_subscriber(old, "plant/#"), Device().connect(old)
    for number, change in enumerate([("add", "plant/#", "plant"), ("remove", "plant/#"), ("add", "plant/a", "a")]):
        sensor.publish("plant/a", f"{number} before")
        Sedge(old).run("mqtt", "rule", *change)
        sensor.publish("plant/a", f"{number} after")
    assert clients(old)["panel"]["backlog"] == 6
    Sedge(old).run("backup", tmp_path / "backup")
    sensor = Device().connect(new)
    Sedge(new).run("mqtt", "rule", "add", "plant/a", "a")
    Sedge(new).run("restore", tmp_path / "backup")
    sensor.publish("plant/a", "end")
    got = [each.payload.decode() for each in panel.connect(new).until()]
    assert got == [f"{number} {when}" for number in range(3) for when in ("before", "after")]


def test_queues_outlast_a_topic_that_is_created_again_and_a_chain_of_restores(new_node, tmp_path):
    node = with_mqtt(new_node("first")).start()
    member = absent_subscriber(node, "$share/workers/jobs")
    Sedge(node).run("topic", "delete", "mqtt")
    slow = Wire(node).connected("slow", persistent=True)
    Device().connect(node).publish("other", "creates the topic")
    assert slow.subscribed("jobs", qos=1) == [1]
    Device().connect(node).publish("jobs", "queued")
    slow.expect(wire.PUBLISH)
    slow.close()
    wait_until(lambda: clients(node)["slow"]["state"] == "absent", "the message is stored as in flight")
    for number in range(6):  # a topic names four ancestors
        Sedge(node).run("backup", tmp_path / f"backup{number}")
        node.stop()
        shutil.rmtree(node.data)
        Sedge(node.start()).run("restore", tmp_path / f"backup{number}")
    assert member.connect(node).payloads(1) == [b"queued"]
    assert Device("slow", expiry_s=3_600).connect(node).payloads(1) == [b"queued"]


def test_a_restore_into_the_same_mesh_revives_no_will(new_node, tmp_path):
    node = with_mqtt(new_node()).start()
    sensor = Wire(node).connected("sensor", persistent=True, will="status")
    Sedge(node).run("backup", tmp_path / "backup")
    sensor.close()
    Wire(node).connected("sensor").close()  # ends the session, behind its will
    wait_until(lambda: clients(node)["sensor"]["state"] == "departed", "the session ends")
    Sedge(node).run("restore", tmp_path / "backup", "--skip-occupied")
    again = Wire(node).send(wire.connect("sensor", persistent=True))
    assert again.expect(wire.CONNACK)[0] == 1  # a will precedes the next connection
    assert stored(node) == [("status", "gone")]


def test_a_restore_brings_no_will_of_a_device_that_the_new_mesh_has_seen(new_node, tmp_path):
    old, new = (with_mqtt(new_node(name)).start() for name in ("old", "new"))
    devices = [Wire(old).connected(name, will=name) for name in ("seen", "unseen")]
    Sedge(old).run("backup", tmp_path / "backup")
    Wire(new).connected("seen").close()
    wait_until(lambda: clients(new)["seen"]["state"] == "departed", "the session ends")
    Sedge(new).run("restore", tmp_path / "backup")
    assert clients(new)["seen"]["state"] == "departed"
    for name in ("seen", "unseen"):
        devices.append(Wire(new).connected(name))  # a will precedes the next connection
    assert stored(new) == [("unseen", "gone")]


def test_health_notes_a_queue_that_went_with_its_topic(new_node):
    node = with_mqtt(new_node()).start()
    panel, sensor = absent_subscriber(node, "door"), Device().connect(node)
    sensor.publish("door", "lost")
    Sedge(node).run("topic", "delete", "mqtt")
    sensor.publish("door", "kept")
    assert panel.connect(node).payloads(1) == [b"kept"]
    wait_until(lambda: Sedge(node).advice("mqtt_gap"), "the loss")


def test_health_notes_records_that_a_new_rule_hides(new_node):
    node = with_mqtt(new_node()).start()
    Sedge(node).run("mqtt", "rule", "add", "door/#", "commands")
    Sedge(node).run("mqtt", "rule", "add", "door/+", "doors")
    Device().connect(node).subscribe("door/#")
    Sedge(node).run("produce", "commands", "-K", "=", stdin=b"door/1=open\n")
    wait_until(lambda: Sedge(node).advice("mqtt_skipping"), "the notice")


def test_retained_messages_end_with_their_topic(new_node):
    node = with_mqtt(new_node()).start()
    mosquitto("pub", node, "-q", "1", "-r", "-t", "door", "-m", "4711")
    wait_until(lambda: node.metric("sedge_mqtt_retained_messages") == 1, "the message is retained")
    Sedge(node).run("topic", "delete", "mqtt")
    wait_until(lambda: node.metric("sedge_mqtt_retained_messages") == 0, "the message is deleted")


def test_clean_sessions_switch_the_lights_without_a_majority(new_node):
    alone, *others = mqtt_mesh(new_node).nodes
    lamp = Device("lamp").connect(alone).subscribe("lamp/set", 0)
    lamp.publish("lamp/set", "off")
    assert lamp.payloads(1) == [b"off"]
    for node in others:
        node.kill()
    wait_until(lambda: not Sedge(alone).health()["healthy"], "the node misses the others")
    switch = Device("switch").connect(alone).subscribe("lamp/set", 0)
    switch.publish("lamp/set", "on", qos=0)
    assert lamp.payloads(1) == switch.payloads(1) == [b"on"]
    wait_until(lambda: "MQTT publishes wait" in str(Sedge(alone).health()), "health tells of the queue", timeout_s=60)
    for node in others:
        node.start()
    switch.publish("lamp/set", "end")
    wait_until(lambda: "mqtt_not_stored" not in str(Sedge(alone).health()), "the problem ends")
    assert list(lamp.until()) == []


def test_a_node_that_stops_in_an_outage_logs_what_it_has_not_stored(new_node):
    alone, *others = mqtt_mesh(new_node).nodes
    lamp = Device("lamp").connect(alone).subscribe("lamp/set", 0)
    lamp.publish("lamp/set", "off")
    assert lamp.payloads(1) == [b"off"]
    for node in others:
        node.kill()
    lamp.publish("lamp/set", "on", qos=0)
    assert lamp.payloads(1) == [b"on"]
    alone.stop()
    assert "messages of QoS 0 may be lost" in alone.log()


def test_the_system_topics_have_figures_and_take_no_publishes(new_node):
    node = with_mqtt(new_node()).start()
    assert mosquitto("sub", node, "-t", "$SYS/broker/clients/connected", "-C", "1") == "1\n"
    assert mosquitto("sub", node, "-t", "$SYS/broker/version", "-C", "1").startswith("sedge ")
    forger = Wire(node).connected().send(wire.publish("$SYS/broker/uptime", b"0", qos=1))
    assert forger.outcome(wire.PUBACK) == 0x87


def test_a_device_list_of_more_than_a_megabyte_is_retained(new_node):
    node = with_mqtt(new_node()).start()
    payload = b"x" * 1_200_000
    Device("bridge").connect(node).publish("zigbee2mqtt/bridge/devices", payload, retain=True)
    assert Device("panel").connect(node).subscribe("zigbee2mqtt/#").payloads(1) == [payload]


def test_an_operator_lists_disconnects_and_deletes_devices(new_node):
    node = with_mqtt(new_node()).start()
    sedge = Sedge(node)
    assert clients(node) == {}
    panel = absent_subscriber(node, "plant/#")
    boiler = Wire(node).connected("boiler", persistent=True)
    for number in range(3):
        mosquitto("pub", node, "-q", "1", "-t", "plant/boiler", "-m", str(number))
    wait_until(lambda: clients(node)["panel"]["state"] == "absent", "the panel is stored as absent")
    shown = sedge.json("mqtt", "client", "describe", "panel")
    assert (shown["backlog"], shown["subscriptions"]) == (3, [{"filter": "plant/#", "qos": 1}])
    sedge.run("mqtt", "client", "disconnect", "boiler")
    assert boiler.disconnected() == 0x8E
    wait_until(lambda: clients(node)["boiler"]["state"] == "absent", "the boiler is stored as absent")
    sedge.run("mqtt", "client", "delete", "panel")
    assert not panel.connect(node).has_session
    assert b"no such session" in sedge.run("mqtt", "client", "describe", "nobody", ok=False).stderr


@pytest.fixture
def lost_site(new_node, tmp_path):
    """The backup of a site with a rule, retained messages and an absent panel, and a new node."""
    old = with_mqtt(new_node(name="old")).start()
    Sedge(old).run("mqtt", "rule", "add", "plant/#", "plant")
    sensor = Device("sensor").connect(old)
    sensor.publish("plant/boiler", "before the panel")
    panel = absent_subscriber(old, "plant/#")
    sensor.publish("plant/boiler", "queued", retain=True)
    sensor.publish("lamp", "old", retain=True)
    wait_until(lambda: clients(old)["panel"]["state"] == "absent", "the panel is stored as absent")
    Sedge(old).run("backup", tmp_path / "backup")
    old.kill()
    return tmp_path / "backup", panel, with_mqtt(new_node(name="new")).start()


def test_a_restore_merges_with_what_connected_devices_have_written(lost_site):
    backup, panel, new = lost_site
    lamp = Device("lamp", expiry_s=3_600).connect(new).subscribe("lamp/set")
    lamp.publish("lamp", "new", retain=True)
    assert b"--skip-occupied" in Sedge(new).run("restore", backup, ok=False).stderr
    Sedge(new).run("restore", backup, "--skip-occupied")
    lamp.publish("plant/boiler", "end")
    assert panel.connect(new).has_session
    assert [message.payload for message in panel.until()] == [b"queued"]
    assert Device("viewer").connect(new).subscribe("#").payloads(2) == [b"new", b"queued"]


def test_a_restore_names_a_subscriber_that_has_come_back_before_its_queue(lost_site):
    backup, panel, new = lost_site
    panel.connect(new).subscribe("plant/#")
    assert b"1 MQTT subscriber, such as 'panel'" in Sedge(new).run("restore", backup).stderr


def test_subscribers_of_the_new_node_get_no_restored_records(lost_site):
    backup, _, new = lost_site
    viewer, absent = Device("viewer").connect(new).subscribe("plant/#"), absent_subscriber(new, "plant/#", "absent")
    Sedge(new).run("restore", backup)
    viewer.publish("plant/boiler", "end")
    assert [*viewer.until(), *absent.connect(new).until()] == []


def test_a_restore_under_other_names_leaves_the_site_alone(lost_site):
    backup, _, new = lost_site
    Sedge(new).run("restore", backup, "--as", "old.{topic}")
    assert stored(new, "old.mqtt") == [("lamp", "old")]
    assert clients(new) == {}
    assert Sedge(new).json("mqtt", "rule", "list")["rules"] == []


@pytest.mark.parametrize("is_restored", [False, True])
def test_absent_readers_get_the_records_that_a_new_disk_has_at_their_offsets(new_node, tmp_path, is_restored):
    mesh = mqtt_mesh(new_node)
    node, sedge = mesh.nodes[0], Sedge(mesh.nodes[0])
    sedge.run("topic", "create", "plant", "-p", "3", "-r", "1")
    sedge.run("mqtt", "rule", "add", "plant/#", "plant")
    partition = next(each for each in range(3) if mesh.leader("plant", each) is not node)
    holder = mesh.leader("plant", partition)
    produce = ("produce", "plant", "-k", "plant/valve", "-p", partition)
    sedge.run(*produce, stdin=b"lost\nlost\n")
    assert len(sedge.lines("consume", "plant", "-g", "g", "-e")) == 2
    panel = absent_subscriber(node, "plant/#")
    mesh.wait_for_feature_level()
    holder.stop()
    holder.start()
    sedge.run("cluster", "wait")
    holder.stop()
    shutil.rmtree(holder.data)
    holder.start()
    sedge.run("cluster", "wait")
    sedge.run(*produce, stdin=b"1\n2\nend\n")
    if is_restored:
        sedge.run("backup", tmp_path / "backup")
        node = with_mqtt(new_node(name="new")).start()
        Sedge(node).run("restore", tmp_path / "backup", "-r", "1")
    assert [each.payload for each in panel.connect(node).until()] == [b"1", b"2"]
    assert Sedge(node).run("consume", "plant", "-g", "g", "-e", ok=is_restored).stdout == b"1\n2\nend\n"


def test_health_notes_a_programs_records_under_a_rule_that_came_while_no_node_served_mqtt(new_node):
    mesh = Mesh(new_node, 3)
    sedge, node = Sedge(mesh.nodes[0]), with_mqtt(mesh.nodes[2])
    mesh.start()
    absent_subscriber(node, "plant/#")
    sedge.run("topic", "create", "plant", "--replicas", "3")
    node.stop()
    sedge.run("mqtt", "rule", "add", "plant/#", "plant")
    sedge.run("mqtt", "publish", "plant/valve", "open")
    node.start()
    wait_until(lambda: sedge.advice("mqtt_gap"), "the loss")
