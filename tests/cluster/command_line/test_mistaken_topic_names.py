"""What the commands advise when a topic's name is an MQTT topic."""

import shlex

import pytest

from harness import Sedge
from mqtt_support import mosquitto, with_mqtt


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("plant/boiler 1", "plant --key 'plant/boiler 1'"),
        ("yard/gate", "mqtt --key yard/gate"),
        ("+/gate", "plant mqtt --key +/gate"),
    ],
)
def test_consume_names_the_command_that_reads_it(new_node, name, advice):
    node = with_mqtt(new_node()).start()
    sedge = Sedge(node)
    sedge.run("mqtt", "rule", "add", "plant/#", "plant")
    for mqtt_topic in ("plant/boiler 1", "yard/gate"):
        mosquitto("pub", node, "-q", "1", "-t", mqtt_topic, "-m", "wanted")
    refused = sedge.run("consume", name, "-e", ok=False)
    assert refused.returncode == 1 and f"`sedge consume {advice}`" in refused.stderr.decode()
    assert sedge.lines("consume", *shlex.split(advice), "-e") == ["wanted"]


def test_no_command_advises_creating_it(node):
    for command in ("consume a/b", "consume a/b -g g", "produce a/b", "topic describe a/b", "kv get a/b k"):
        refused = Sedge(node).run(*command.split(), ok=False)
        assert b"invalid_topic_name" in refused.stderr and b"topic create" not in refused.stderr, command
