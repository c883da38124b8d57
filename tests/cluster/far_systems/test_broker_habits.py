"""Links to a Mosquitto that has limits, permissions, an older disk or another client's session."""

import signal
from contextlib import ExitStack

import pytest

from far_systems.broker_support import (
    OPEN_BROKER,
    counted,
    first_arrivals,
    link_to,
    publish_records,
    received_through,
    stored_through,
    write_records,
)
from harness import Sedge
from harness.mosquitto import Mosquitto
from link_support import wait_for_link, wait_stalled
from mqtt_support import Device, mosquitto


class Uplink:
    """A site and its broker."""

    def __init__(self, site, broker, stack):
        self.site, self.broker, self._stack = site, broker, stack

    def link(self, *options, name="far", waits=True):
        link_to(self.site, f"mqtt://{self.broker.address}", *options, name=name)
        if waits:
            wait_for_link(self.site, name, lambda link: link["state"] == "caught_up", "it has caught up")

    def reader(self):
        device = Device("reader", expiry_s=3600).connect(self.broker)
        self._stack.callback(device.disconnect)
        return device.subscribe("plant/#")

    def expect_pulled(self, records):
        assert stored_through(self.site, records[-1]) == records


@pytest.fixture
def new_uplink(new_node, tmp_path):
    with ExitStack() as stack:
        yield lambda *settings: Uplink(
            new_node("site").start(), stack.enter_context(Mosquitto(tmp_path / "b", *OPEN_BROKER, *settings)), stack
        )


def test_a_missing_permission_makes_no_dead_letters(new_uplink, tmp_path):
    (acl := tmp_path / "acl").write_text("topic read plant/#\n")
    up = new_uplink(f"acl_file {acl}")
    reader, sent = up.reader(), write_records(up.site, "t", counted(0, 20))
    up.link("--push", "t", "--dead-letter", "refused", waits=False)
    assert wait_stalled(up.site, "far", "not_authorized")["dead_letters"] == 0
    acl.write_text("topic readwrite plant/#\n")
    up.broker.process.send_signal(signal.SIGHUP)
    assert first_arrivals(received_through(reader, sent[-1])) == sent


def test_a_payload_above_the_limit_is_a_dead_letter(new_uplink):
    up = new_uplink("message_size_limit 100")
    reader, large = up.reader(), ("plant/image", "x" * 200)
    write_records(up.site, "t", [*counted(0, 3), large, *counted(3, 6)])
    up.link("--push", "t", "--dead-letter", "refused")
    assert first_arrivals(received_through(reader, counted(5, 6)[0])) == counted(0, 6)
    assert stored_through(up.site, large, "refused") == [large]


def test_a_broker_of_3_1_1_gets_a_keep_alive_that_it_takes(new_uplink):
    up = new_uplink("max_keepalive 120")
    up.link("--pull", "plant/#", "--mqtt-version", "3.1.1")
    up.expect_pulled(publish_records(up.broker, counted(0, 3)))


def test_a_session_that_returns_without_the_filter_gets_it_again(new_uplink):
    up = new_uplink()
    mosquitto("sub", up.broker, "-c", "-i", "site", "-t", "other", "-E")
    up.broker.save()
    up.link("--pull", "plant/#", "--remote-client-id", "site")
    up.broker.kill()
    wait_stalled(up.site, "far", "unreachable")
    up.broker.start()
    wait_for_link(up.site, "far", lambda link: link["state"] == "caught_up", "it is back")
    up.expect_pulled(publish_records(up.broker, counted(0, 3)))


def test_the_queue_of_a_former_client_with_qos_2_arrives(new_uplink):
    up = new_uplink()
    mosquitto("sub", up.broker, "-c", "-i", "bridge", "-q", "2", "-t", "plant/#", "-E")
    mosquitto("pub", up.broker, "-q", "2", "-t", "plant/heat", "-m", "0")
    up.link("--pull", "plant/#", "--remote-client-id", "bridge")
    up.expect_pulled(counted(0, 1) + publish_records(up.broker, counted(1, 3)))


def test_a_restored_site_gets_what_the_broker_has_queued(new_uplink, new_node, tmp_path):
    up = new_uplink()
    up.link("--pull", "plant/#")
    Sedge(up.site).run("backup", tmp_path / "backup")
    up.site.kill()
    queued = publish_records(up.broker, counted(0, 3))
    up.site = new_node("successor").start()
    Sedge(up.site).run("restore", tmp_path / "backup")
    up.link("--pull", "plant/#")
    up.expect_pulled(queued)


def test_one_link_does_not_pull_what_another_has_pushed(new_uplink):
    up = new_uplink()
    reader = up.reader()
    up.link("--pull", "plant/#", name="down")
    sent = write_records(up.site, "t", counted(0, 3))
    up.link("--push", "t", name="up")
    assert received_through(reader, sent[-1]) == sent
    up.expect_pulled(publish_records(up.broker, counted(3, 4)))


def test_a_hang_up_during_its_write_doubles_no_dead_letter(new_uplink):
    up = new_uplink("max_packet_size 1000")
    large = [("plant/image", str(number) * 2_000) for number in range(3)]
    write_records(up.site, "t", large)
    up.link("--push", "t", "--dead-letter", "refused", "--mqtt-version", "3.1.1")
    assert stored_through(up.site, large[-1], "refused") == large
