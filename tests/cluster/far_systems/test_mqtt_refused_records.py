"""Records that an MQTT broker will never take."""

import json

import pytest

from far_systems.broker_support import (
    counted,
    first_arrivals,
    link_to,
    received_through,
    write_records,
)
from far_systems.test_mqtt_links import arrived_so_far, url
from harness import Sedge, wait_until
from link_support import wait_for_link

LARGE = ("plant/image", "x" * 20_000)
each_bad_record = pytest.mark.parametrize(
    ("bad", "version", "cause"),
    [
        (("plant/+/heat", "wild"), "5", "'plant/+/heat' is not a valid MQTT topic"),
        ((None, "keyless"), "5", "it has no key"),
        (LARGE, "5", "the broker takes 10000"),
        (LARGE, "3.1.1", "the broker hangs up at its message of 200"),
    ],
    ids=["invalid_topic", "no_key", "too_large_5", "too_large_3.1.1"],
)


def dead_letters(site):
    return [json.loads(line) for line in Sedge(site).lines("--json", "consume", "refused", "-e")]


@each_bad_record
def test_a_bad_record_stalls_the_link_at_its_offset(site, new_broker, new_device, bad, version, cause):
    broker = new_broker("max_packet_size 10000")
    reader = new_device(broker, "#")
    before, after = counted(0, 7), counted(8, 12)
    write_records(site, "t", [*before, bad, *after])
    link = [url(broker), "--push", "t", "--mqtt-version", version]
    link_to(site, *link)
    shown = wait_for_link(site, "far", lambda link: cause in str(link["stall"] and link["stall"]["message"]), cause)
    assert "offset 7 of partition 0 of 't'" in shown["stall"]["message"]
    assert "--dead-letter" in shown["stall"]["message"]
    wait_for_link(site, "far", lambda link: link["lag_records"] == 5, "the records before it have passed")
    assert first_arrivals(arrived_so_far(reader)) == before

    link_to(site, *link, "--replace", "--dead-letter", "refused")
    assert first_arrivals(before + received_through(reader, after[-1])) == before + after


@each_bad_record
def test_a_bad_record_goes_to_the_dead_letter_topic(site, new_broker, new_device, bad, version, cause):
    broker = new_broker("max_packet_size 10000")
    reader = new_device(broker, "#")
    before, after = counted(0, 7), counted(8, 12)
    write_records(site, "t", [*before, bad, *after])
    link_to(site, url(broker), "--push", "t", "--mqtt-version", version, "--dead-letter", "refused")
    assert first_arrivals(received_through(reader, after[-1])) == before + after
    wait_for_link(site, "far", lambda link: (link["state"], link["dead_letters"]) == ("caught_up", 1), "one letter")
    (letter,) = dead_letters(site)
    assert (letter["key"], letter["value"]) == bad
    assert cause in str(letter["headers"]) and "sedge.source" in str(letter["headers"])
    wait_until(lambda: Sedge(site).advice("link_dead_letters"), "the notice in health")


@pytest.mark.parametrize(
    ("version", "header", "cause"),
    [
        ("5", {"name": "zmq.frame", "value_base64": "/wA="}, "a further ZeroMQ frame"),
        ("5", {"name": "checksum", "value_base64": "/wA="}, "cannot carry its header 'checksum'"),
        ("5", {"name": "trace", "value": "two\nlines"}, "cannot carry its header 'trace'"),
        ("3.1.1", {"name": "zmq.frame", "value": "text"}, "need MQTT 5"),
    ],
    ids=["binary_frame", "binary_header", "control_character", "frame_3.1.1"],
)
def test_no_part_of_a_record_is_left_out(site, broker, new_device, version, header, cause):
    reader = new_device(broker, "#")
    text = [{"name": "unit", "value": "C"}, {"name": "zmq.key_delimiter", "value": "\t"}]
    records = [
        {"key": "k", "value": "part", "header_list": [*text, header]},
        {"key": "k", "value": "whole", "header_list": text},
    ]
    Sedge(site).run("topic", "create", "t")
    Sedge(site).run("produce", "t", "--input", "json", stdin=json.dumps(records).encode())
    link = [url(broker), "--push", "t", "--mqtt-version", version]
    link_to(site, *link)
    wait_for_link(site, "far", lambda link: cause in str(link["stall"] and link["stall"]["message"]), cause)
    link_to(site, *link, "--replace", "--dead-letter", "refused")
    assert reader.next().payload == b"whole"
    wait_for_link(site, "far", lambda link: link["dead_letters"] == 1, "one letter")
    assert [each["value"] for each in dead_letters(site)] == ["part"]
