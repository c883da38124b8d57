"""Certificates in the field: renewal, expiry, intermediate CAs, and what a stolen device holds."""

import os
import ssl
from pathlib import Path

import pytest

import mqtt_wire as wire
from harness import Sedge, wait_until
from http_client import Api, Certificates
from mqtt_support import with_mqtt
from mqtt_wire import Wire

EXPIRY = "sedge_tls_certificate_expiry_seconds"
DAY_S = 86_400


@pytest.fixture
def certificates(tmp_path):
    return Certificates(tmp_path / "tls")


@pytest.fixture
def secured(new_node, keys, certificates):
    node = with_mqtt(new_node(keys=keys, options=certificates.node_options())).start()
    Sedge(node).run("user", "add", "ann", "--password-stdin", "--out", keys.folder, stdin=b"secret\n")
    return node


def kinds(node):
    return {problem["kind"] for problem in Sedge(node).health()["problems"]}


def status_with(node, tls):
    try:
        return Api(node, tls=tls).status("/topics")
    except ssl.SSLError, ConnectionError:
        return "refused"


def test_expiry_is_announced_and_reported_and_a_renewal_needs_no_signal(secured, certificates):
    wait_until(lambda: 89 * DAY_S < secured.metric(EXPIRY) <= 90 * DAY_S, "the metric")
    assert not kinds(secured)

    certificates.renew("server", days=3)
    wait_until(lambda: kinds(secured) == {"certificate_expiring"}, "the notice")
    assert Sedge(secured).health()["healthy"]

    certificates.renew("server", days=0)
    wait_until(lambda: kinds(secured) == {"certificate_expired"} and secured.metric(EXPIRY) < 0, "the problem")
    assert not Sedge(secured).health()["healthy"]
    assert status_with(secured, certificates.client("ann")) == "refused"

    certificates.renew("server")
    wait_until(lambda: not kinds(secured), "the renewal")
    assert status_with(secured, certificates.client("ann")) == 200


def test_bad_new_files_are_a_problem_while_the_old_ones_serve(secured, certificates):
    file = Path(certificates.pair("server")[0])
    whole = file.read_bytes()
    file.write_bytes(whole[:200])
    wait_until(lambda: "--tls-cert" in (Sedge(secured).advice("certificate_unusable") or ""), "the problem")
    assert status_with(secured, certificates.client("ann")) == 200
    file.write_bytes(whole)
    wait_until(lambda: not kinds(secured), "the problem ends")


def test_the_log_names_why_a_client_certificate_is_refused(secured, certificates):
    certificates.pair("ann")
    certificates.renew("ann", days=0)
    wait_until(lambda: status_with(secured, certificates.client("ann")) == "refused", "the certificate has expired")
    wait_until(lambda: "certificate has expired" in secured.log(), "the cause")


def test_an_intermediate_ca_admits_only_its_own_certificates(new_node, keys, certificates, tmp_path):
    devices, office = (Certificates(tmp_path / name, root=certificates) for name in ("devices", "office"))
    node = new_node(keys=keys, options=[*certificates.node_options()[:4], "--tls-client-ca", devices.ca]).start()
    statuses = []
    for issuer in (devices, office, certificates):
        certificate, key = issuer.pair("admin")
        (tmp_path / "chain.pem").write_text(Path(certificate).read_text() + Path(issuer.ca).read_text())
        tls = certificates.client()
        tls.load_cert_chain(tmp_path / "chain.pem", key)
        statuses.append(status_with(node, tls))
    assert statuses == [200, "refused", "refused"]


def test_one_command_voids_key_password_and_certificate(secured, keys, certificates):
    stolen = certificates.client("ann")
    as_ann = Sedge(secured, keys=keys.as_user("ann"))
    as_ann.run("topic", "list")
    assert status_with(secured, stolen) == Api(secured, "ann:secret").status("/topics") == 200
    device = Wire(secured, stolen).connected()

    Sedge(secured).run("user", "revoke", "ann")
    assert device.disconnected() != 0
    for _ in ("before a restart", "after it"):
        assert as_ann.run("topic", "list", ok=False).returncode == 1
        assert status_with(secured, stolen) == Api(secured, "ann:secret").status("/topics") == 401
        assert Wire(secured, stolen).send(wire.connect()).connack() != 0
        secured.restart()

    certificates.renew("ann")
    assert status_with(secured, certificates.client("ann")) == 200


def test_the_admins_certificate_can_be_revoked(secured, certificates):
    connected = Api(secured, tls=certificates.client("admin"))
    assert connected.status("/users") == 200
    Sedge(secured).run("user", "revoke", "admin")
    assert connected.status("/users") == status_with(secured, certificates.client("admin")) == 401
    certificates.renew("admin")
    assert status_with(secured, certificates.client("admin")) == 200


def test_a_removed_users_certificate_returns_neither_with_its_name_nor_with_a_restore(
    secured, new_node, keys, certificates, tmp_path
):
    old = certificates.client("ann")
    Sedge(secured).run("user", "remove", "ann")
    Sedge(secured).run("user", "add", "ann", "--password-stdin", stdin=b"other\n")
    Sedge(secured).run("backup", tmp_path / "backup")
    restored = new_node("restored", keys=keys, options=certificates.node_options()).start()
    Sedge(restored).run("restore", tmp_path / "backup")
    for node in (secured, restored):
        assert (status_with(node, old), Api(node, "ann:other").status("/topics")) == (401, 200)


def test_a_key_that_everybody_can_read_gets_a_warning(new_node, certificates):
    node = new_node(options=certificates.node_options())
    assert "--tls-key" not in node.run_to_end("--check").stderr
    os.chmod(certificates.pair("server")[1], 0o644)
    done = node.run_to_end("--check")
    assert done.returncode == 0 and "can read the private key in --tls-key" in done.stderr
