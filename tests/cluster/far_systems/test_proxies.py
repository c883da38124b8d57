"""Every kind of link through Debian's tinyproxy."""

import base64
import json
import subprocess

import pytest

from far_systems.broker_support import (
    OPEN_BROKER,
    counted,
    first_arrivals,
    issue,
    link_to,
    publish_records,
    received_through,
    secret_file,
    stored_through,
    tls_listener,
    write_records,
)
from far_systems.tinyproxy import Tinyproxy
from harness import Keys, Sedge
from harness.mosquitto import Mosquitto
from harness.node import free_base_port
from http_client import Certificates
from kafka_support import kafka_address, with_kafka
from link_support import add_link_user, remote_options, wait_caught_up, wait_for_link, wait_stalled
from mqtt_support import Device

USER, PASSWORD = "oslo", "through-the-wall"


class FarNode:
    """A mesh, or a Kafka cluster. The link pushes the topic `up`, and pulls `down`."""

    pulled_into = "down"

    def __init__(self, node, remote, *options):
        self.node, self.remote, self.options = node, remote, ["--pull", "down", *options]
        for topic in ("up", "down"):
            Sedge(node).run("topic", "create", topic)

    def send(self, records):
        return write_records(self.node, "down", records)

    def check_arrivals(self, records):
        assert stored_through(self.node, records[-1], "up") == records


class FarBroker:
    pulled_into = "mqtt"

    def __init__(self, broker, remote, *options):
        self.broker, self.remote, self.options = broker, remote, ["--pull", "orders/#", *options]
        self.reader, self.received = Device().connect(broker).subscribe("plant/#"), []

    def send(self, records):
        return publish_records(self.broker, records)

    def check_arrivals(self, records):
        self.received += received_through(self.reader, records[-1])
        assert first_arrivals(self.received) == records


@pytest.fixture(params=["mesh", "kafka", "mqtts"])
def far(request, new_node, tmp_path):
    if request.param == "mesh":
        hub = new_node("hub", keys=Keys(tmp_path / "hub-keys")).start()
        yield FarNode(hub, hub.address, *remote_options(add_link_user(hub)))
    elif request.param == "kafka":
        hub = with_kafka(new_node("hub")).start()
        yield FarNode(hub, f"kafka://{kafka_address(hub)}")
    else:
        certificates, port = Certificates(tmp_path / "tls"), free_base_port()
        listener = tls_listener(port, certificates, issue(certificates, "broker", "DNS:localhost"))
        with Mosquitto(tmp_path / "broker", *OPEN_BROKER, *listener) as broker:
            made = FarBroker(broker, f"mqtts://localhost:{port}", "--remote-ca", certificates.ca)
            yield made
            made.reader.disconnect()


@pytest.fixture
def site(new_node, keys):
    return new_node("site", keys=keys).start()


def port_of(far):
    return int(far.remote.rpartition(":")[2])


def link_through(proxy, site, far, *options):
    link_to(site, far.remote, "--push", "up", *far.options, "--proxy", proxy.url, *options)


def login(folder, password=PASSWORD):
    return ["--proxy-user", USER, "--proxy-password-file", secret_file(folder / "password", password)]


def dials_directly(site, far):
    sockets = subprocess.check_output(["ss", "-Htnp", f"dport = :{port_of(far)}"], text=True)
    return f"pid={site.pid}," in sockets


@pytest.mark.parametrize("has_login", [False, True], ids=["open", "basic"])
def test_both_directions_pass_a_proxy_and_outlast_its_restart(site, far, tmp_path, has_login):
    with Tinyproxy(tmp_path, port_of(far), (USER, PASSWORD) if has_login else ()) as proxy:
        up = write_records(site, "up", [*counted(0, 100), ("plant/image", "x" * 300_000)])
        link_through(proxy, site, far, *(login(tmp_path) if has_login else []))
        far.check_arrivals(up)
        wait_caught_up(site, "far")
        down = far.send(counted(0, 100, "orders/1"))
        assert stored_through(site, down[-1], far.pulled_into) == down
        # With the name as it was given, because a site behind a proxy may have no DNS.
        assert f"CONNECT {far.remote.rpartition('/')[2]} HTTP/1.1" in proxy.log()
        assert not dials_directly(site, far)

        proxy.kill()
        up += write_records(site, "up", counted(100, 200))
        down += far.send(counted(100, 200, "orders/1"))
        wait_for_link(site, "far", lambda link: proxy.address in str(link["stall"]), "the stall names the proxy")
        proxy.start()
        far.check_arrivals(up)
        assert first_arrivals(stored_through(site, down[-1], far.pulled_into)) == down


def test_a_missing_and_a_wrong_proxy_password_are_named(site, far, tmp_path):
    wrong = PASSWORD + "s"
    with Tinyproxy(tmp_path, port_of(far), (USER, PASSWORD)) as proxy:
        up = write_records(site, "up", counted(0, 3))
        link_through(proxy, site, far)
        assert "wants a user and a password" in wait_stalled(site, "far", "proxy_refused")["stall"]["message"]

        link_through(proxy, site, far, "--replace", *login(tmp_path, wrong))
        words = "refuses the user or the password"
        shown = wait_for_link(site, "far", lambda link: words in str(link["stall"]), words)
        assert shown["stall"]["reason"] == "proxy_refused"
        public = json.dumps(shown) + site.log()
        assert wrong not in public and base64.b64encode(f"{USER}:{wrong}".encode()).decode() not in public

        link_through(proxy, site, far, "--replace", *login(tmp_path))
        far.check_arrivals(up)


def test_a_refused_port_is_named_until_the_proxy_allows_it(site, far, tmp_path):
    with Tinyproxy(tmp_path, free_base_port()) as proxy:
        up = write_records(site, "up", counted(0, 3))
        link_through(proxy, site, far)
        message = wait_stalled(site, "far", "proxy_refused")["stall"]["message"]
        assert f":{port_of(far)} [403" in message and "must allow CONNECT to that port" in message
        assert not dials_directly(site, far)

        proxy.kill()
        proxy.port = port_of(far)
        proxy.start()
        far.check_arrivals(up)
