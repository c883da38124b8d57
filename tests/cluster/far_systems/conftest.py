"""The fixtures of the tests of links to Debian's Mosquitto."""

from contextlib import ExitStack

import pytest

from far_systems.broker_support import (
    OPEN_BROKER,
)
from harness.mosquitto import Mosquitto
from harness.node import free_base_port
from http_client import Certificates
from mqtt_support import Device, with_mqtt
from uplink_proxy import UplinkProxy


@pytest.fixture
def stack():
    with ExitStack() as opened:
        yield opened


@pytest.fixture
def site(new_node):
    return with_mqtt(new_node("site", options=["--retention-check-interval", "100ms"])).start()


@pytest.fixture
def new_broker(stack, tmp_path):
    return lambda *settings: stack.enter_context(Mosquitto(tmp_path / "broker", *OPEN_BROKER, *settings))


@pytest.fixture
def broker(new_broker):
    return new_broker()


@pytest.fixture
def uplink(broker):
    made = UplinkProxy(broker.address)
    yield made
    made.cut()


@pytest.fixture
def new_device(stack):
    """new_device(broker or node, FILTER): with a filter, it subscribes in a session that outlasts a restart."""

    def connect(server, topic_filter=None, **options):
        device = Device(f"reader-{free_base_port()}", expiry_s=3600) if topic_filter else Device()
        stack.callback(device.connect(server).disconnect)
        return device.subscribe(topic_filter, **options) if topic_filter else device

    return connect


@pytest.fixture
def certificates(tmp_path):
    return Certificates(tmp_path / "tls")
