"""`sedge security tls`."""

import ssl
import subprocess

import pytest

from harness import Sedge, wait_until
from http_client import Api, Certificates


@pytest.fixture
def folder(tmp_path):
    return tmp_path / "tls"


@pytest.fixture
def issue(new_node, folder):
    sedge = Sedge(new_node("not started"))
    return lambda *words, ok=True: sedge.run("security", "tls", folder, *words, ok=ok)


def verifies(folder, name, *demands):
    command = ["openssl", "verify", "-CAfile", "ca.pem", *demands, f"{name}.pem"]
    return subprocess.run(command, cwd=folder).returncode == 0


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


def test_each_certificate_serves_only_its_purpose(issue, folder):
    issue("--host", "edge1", "10.0.0.1", "--host", "fd00::1", "--client", "aa:bb")
    for host in (["-verify_hostname", "edge1"], ["-verify_ip", "10.0.0.1"], ["-verify_ip", "fd00::1"]):
        assert verifies(folder, "node", "-x509_strict", "-purpose", "sslserver", *host)
    assert verifies(folder, "aa:bb", "-x509_strict", "-purpose", "sslclient")
    assert not verifies(folder, "node", "-verify_hostname", "edge2")
    assert not verifies(folder, "node", "-purpose", "sslclient")
    assert not verifies(folder, "aa:bb", "-purpose", "sslserver")
    assert [path.stat().st_mode & 0o777 for path in folder.glob("*.key")] == [0o600] * 3


def test_a_second_run_renews_for_a_running_node_and_after_a_revocation(issue, folder, new_node, keys):
    def admin():
        context = ssl.create_default_context(cafile=folder / "ca.pem")
        context.load_cert_chain(folder / "admin.pem", folder / "admin.key")
        return context

    issue("--host", "edge1", "--client", "admin", "--days", "3")
    files = {"cert": "node.pem", "key": "node.key", "client-ca": "ca.pem"}
    node = new_node(keys=keys, options=[f"--tls-{flag}={folder / name}" for flag, name in files.items()]).start()
    stolen, before = admin(), contents(folder)
    assert Api(node, tls=stolen).status("/users") == 200
    (folder / "node.key").chmod(0o640)
    Sedge(node).run("user", "revoke", "admin")
    issue("--host", "edge1", "--client", "admin")
    wait_until(lambda: "tls_reloaded" in node.log(), "the node reads the new files")
    assert [Api(node, tls=each).status("/users") for each in (stolen, admin())] == [401, 200]
    assert {name for name, _ in before.items() & contents(folder).items()} == {"ca.pem", "ca.key"}
    assert (folder / "node.key").stat().st_mode & 0o777 == 0o640


def test_a_certificate_ends_with_a_ca_that_was_made_elsewhere(issue, folder):
    Certificates(folder)
    issue("--host", "edge1")
    assert verifies(folder, "node")
    ends = {
        subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", each]) for each in folder.glob("*.pem")
    }
    assert len(ends) == 1


@pytest.mark.parametrize(
    ("damage", "words", "cause"),
    [
        ("", [], "--host"),
        ("", ["--host", "edge1:8883"], "without a port"),
        ("", ["--host", "10.0.0.256"], "no DNS name"),
        ("", ["--host", "a", "--days", "0"], "--days"),
        ("", ["--client", "../up"], "name"),
        ("", ["--host", "0.0.0.0"], "is for listening"),
        ("", ["--client", "ca"], "would replace"),
        ("rm ca.key", ["--host", "a"], "ca.key is missing"),
        ("rm ca.*", ["--host", "a"], "without its CA"),
        ("cp node.key ca.key", ["--host", "a"], "not the key of ca.pem"),
        ("echo curve >sensor.key", ["--host", "a", "--client", "sensor"], "is no PEM file"),
    ],
)
def test_a_mistake_is_named_and_changes_nothing(issue, folder, damage, words, cause):
    issue("--host", "edge1")
    subprocess.run(damage, shell=True, cwd=folder, check=True)
    before = contents(folder)
    done = issue(*words, ok=False)
    assert done.returncode == 2 and cause in done.stderr.decode()
    assert contents(folder) == before


def test_localhost_is_listed_once(issue):
    assert b"the nodes at edge1, localhost, and no other host" in issue("--host", "localhost", "edge1").stdout
