"""Who may use the HTTP port: users, permissions, quotas, TLS, other machines and other sites."""

import base64
import http.client
import os
import shutil
import signal
import socket
import ssl
import subprocess
import time
from contextlib import closing

import pytest

from harness import Net, Sedge, network_missing, wait_until
from harness.node import free_base_port
from http_client import Api, Certificates, http_address


@pytest.fixture
def certificates(tmp_path):
    return Certificates(tmp_path / "tls")


@pytest.fixture
def secured(new_node, keys, certificates):
    """A node with keys and TLS, and the user `ann`, who may read the topic `open`."""
    node = new_node(keys=keys, options=certificates.node_options())
    del node.environment["SEDGE_HTTP_MONITORING"]
    Sedge(node.start()).run("user", "add", "ann", "--password-stdin", stdin="pä:ss\n".encode())
    admin = Api(node, tls=certificates.client("admin"))
    for topic in ("open", "closed"):
        admin.ok("POST", "/topics", {"topic": topic})
    admin.ok("POST", "/users/ann/permissions", {"operation": "read", "resource": "topic", "pattern": "open"})
    return node


@pytest.fixture
def admin(secured, certificates):
    return Api(secured, tls=certificates.client("admin"))


def test_a_user_is_needed_and_may_do_what_its_permissions_allow(secured, certificates):
    nobody = Api(secured, tls=certificates.client())
    assert nobody.get("/session").items() >= {"needs_user": True, "user": None, "tls": True}.items()
    assert nobody.status("/topics") == 401 and nobody.headers["WWW-Authenticate"].startswith("Basic")
    assert nobody.status("/topics", X_Requested_With="fetch") == 401 and "WWW-Authenticate" not in nobody.headers
    assert [Api(secured, login).status("/session") for login in ("ann:", "bob:pä:ss", "admin:", ":")] == [401] * 4
    assert Api(secured, tls=certificates.client("bob")).status("/topics") == 401
    assert Api(secured).status("//metrics") == nobody.status("//metrics") == 200

    for ann in (Api(secured, "ann:pä:ss", certificates.client()), Api(secured, tls=certificates.client("ann"))):
        assert ann.get("/session")["user"] == "ann"
        assert [topic["topic"] for topic in ann.get("/topics")["topics"]] == ["open"]
        assert ann.values("/topics/open/records") == []
        assert "sedge acl allow ann write --topic open" in ann.refusal("POST", "/topics/open/records", b"x")
        for method, path, body in [
            ("GET", "/topics/closed/records", None),
            ("GET", "/topics/open/records?group=g", None),
            ("DELETE", "/topics/open", None),
            ("POST", "/topics/open/purge", None),
            ("POST", "/cluster/rebalance", None),
            ("GET", "/nodes/n/diagnostics", None),
            ("PATCH", "/users/ann", {"password": "mine"}),
            ("POST", "/users/ann/permissions", {"operation": "manage", "resource": "topic", "pattern": "*"}),
        ]:
            assert ann.refusal(method, path, body).startswith("403 not_authorized"), path
    assert "pä:ss" not in secured.log()


@pytest.mark.parametrize(
    ("method", "path", "body", "status"),
    [
        ("PATCH", "/users/ann", {"password": "new"}, 401),
        ("DELETE", "/users/ann", None, 401),
        ("POST", "/users/ann/revoke", None, 401),
        ("DELETE", "/users/ann/permissions?operation=read&resource=topic&pattern=open", None, 403),
    ],
)
def test_a_revocation_ends_a_long_poll_and_the_cached_password(secured, admin, method, path, body, status):
    waiting, idle = Api(secured, "ann:pä:ss"), Api(secured, "ann:pä:ss")
    assert waiting.status("/session") == idle.status("/session") == 200
    waiting.send("GET", "/topics/open/records?wait=60s")
    admin.ok(method, path, body)
    assert waiting.receive()[0] in (401, 403)
    assert idle.status("/topics/open/records") == Api(secured, "ann:pä:ss").status("/topics/open/records") == status
    assert Api(secured, "ann:new").status("/topics/open/records") == (200 if method == "PATCH" else 401)


def test_the_long_polls_of_one_user_shut_no_other_out(secured, admin, certificates):
    admin.ok("POST", "/users", {"user": "bob", "password": "his"})
    tls = certificates.client("ann")
    polls = [Api(secured, tls=tls) for _ in range(96)]
    for each in polls:
        assert each.status("/session") == 200
        each.send("GET", "/topics/open/records?wait=60s")
    ann = Api(secured, tls=tls)
    wait_until(lambda: ann.status("/session") == 503, "ann has filled the limit")
    assert Api(secured, "bob:his").status("/session") == 200
    wait_until(lambda: "user 'ann'" in str(Sedge(secured).health()), "health names her")


def test_wrong_passwords_are_throttled_without_locking_out_others(secured, admin):
    admin.ok("POST", "/users", {"user": "bob", "password": "his"})
    assert Api(secured, "ann:pä:ss").status("/session") == 200
    assert [Api(secured, "ann:stale").status("/session") for _ in range(30)] == [401] * 30
    assert Api(secured, "ann:pä:ss").status("/session") == 200
    statuses = [Api(secured, f"ann:guess{number}").status("/session") for number in range(30)]
    assert statuses[:9] == [401] * 9 and 429 in statuses
    assert Api(secured, "bob:his").status("/session") == 200
    wait_until(lambda: Api(secured, "ann:pä:ss").status("/session") == 200, "the throttle ends")
    assert "login_refused user=ann address=127.0.0.1" in secured.log() and "guess" not in secured.log()


def test_a_password_that_was_wrong_works_once_it_is_set(secured, admin):
    def is_admitted(password):
        return Api(secured, f"bob:{password}").status("/session") == 200

    assert not is_admitted("first")
    Sedge(secured).run("user", "add", "bob", "--out", secured.keys.folder)
    for password in ("first", "second", "first"):
        assert not is_admitted(password)
        admin.ok("PATCH", "/users/bob", {"password": password})
        assert is_admitted(password)


def test_a_throttled_host_cannot_tell_which_users_exist(secured):
    assert Api(secured, "ann:pä:ss").status("/session") == 200
    names = (f"nobody{number}" for number in range(10_000))

    def is_throttled_like_a_stranger():
        while Api(secured, f"{next(names)}:guess").status("/session") != 429:
            pass
        return Api(secured, f"ann:{next(names)}").status("/session") == 429

    assert any(is_throttled_like_a_stranger() for _ in range(5))  # fewer guesses than ann's own limit


def test_strangers_who_do_not_read_do_not_lock_out_users(secured):
    requests = b"GET /api/v1/openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n" * 200
    strangers = [socket.create_connection(http_address(secured)) for _ in range(100)]
    for stranger in strangers:
        stranger.sendall(requests)
        stranger.recv(1)
    assert Api(secured, "ann:pä:ss").status("/topics") == 200


def test_quotas_apply(secured, admin):
    admin.ok("POST", "/topics/open/records", b"x" * 150_000)
    admin.ok("POST", "/users/ann/permissions", {"operation": "write", "resource": "topic", "pattern": "closed"})
    admin.ok("PATCH", "/users/ann", {"quota": {"connections": 1, "bytes_in": 100_000, "bytes_out": 100_000}})
    ann = Api(secured, "ann:pä:ss")
    for method, path, body in [
        ("GET", "/topics/open/records", None),
        ("POST", "/topics/closed/records", bytes(150_000)),
    ]:
        started = time.monotonic()
        ann.ok(method, path, body)
        assert time.monotonic() - started > 0.4  # the bucket holds one second's worth
    assert Api(secured, "ann:pä:ss").refusal("GET", "/topics").startswith("429 busy")
    ann.connection.close()
    wait_until(lambda: Api(secured, "ann:pä:ss").status("/topics") == 200, "the closed connection leaves the quota")
    assert secured.stop() == 0


def test_other_sites_are_refused(new_node, certificates):
    node = new_node(options=["--http-host", "front.test", *certificates.node_options()[:4]]).start()
    api, tls = Api(node), Api(node, tls=certificates.client())
    for fields in ({"Origin": "http://other.test"}, {"Sec_Fetch_Site": "cross-site"}, {"Host": "other.test"}):
        assert api.request("POST", "/topics", {"topic": "t"}, **fields)[0] == 403
        assert api.status("/topics", **fields) == api.status("//", **fields) == tls.status("/topics", **fields) == 403
    assert api.get("/topics")["topics"] == []
    assert api.headers["X-Content-Type-Options"] == "nosniff" and api.headers["X-Frame-Options"] == "DENY"
    assert api.status("/topics", Host="front.test", Origin="https://front.test") == 200
    assert (api.status("/topics", Host="mesh.test"), tls.status("/topics", Host="mesh.test")) == (403, 200)
    assert api.status("//console/../openapi.json") == 404


def test_other_machines_need_the_flag_or_keys_and_tls(new_node, keys, certificates):
    if reason := network_missing():
        pytest.skip(reason)
    net = Net(1)
    try:
        node = net.place(new_node(environment={"SEDGE_HTTP_MONITORING": "auto"}), 1).start()
        assert "--http-api open" in Api(node).refusal("GET", "/topics")
        assert (Api(node).status("//"), Api(node).status("//healthz")) == (403, 200)

        node.options = ["--http-api", "open"]
        api = Api(node.restart())
        assert "http_open" in [note["kind"] for note in api.get("/health")["notes"]]
        assert "clear text" in api.refusal("POST", "/users", {"user": "ann", "password": "p"})

        node.options, node.keys = certificates.node_options(), keys
        Sedge(node.restart()).run("user", "add", "ann", "--password-stdin", stdin=b"p\n")
        plain = Api(node, "ann:p")
        assert "https://" in plain.refusal("GET", "/topics")
        assert plain.status("//") == 307 and plain.headers["Location"] == "https://10.77.0.2:7780/"
        assert "https://" in plain.refusal("GET", "//metrics")
        assert Api(node).status("//metrics") == Api(node, "ann:p", certificates.client()).status("/topics") == 200
    finally:
        net.clean_up()


def test_monitoring_shows_a_stranger_the_status_and_no_names(secured, admin):
    def pages(api):
        return str([api.request("GET", path)[1] for path in ("//metrics", "//healthz", "//readyz")])

    sedge = Sedge(secured)
    sedge.run("produce", "closed", stdin=b"1\n")
    sedge.run("consume", "closed", "-g", "auditors", "-e")
    sedge.run("link", "create", "to-bank", "--remote", f"127.0.0.1:{free_base_port()}", "--push", "closed", "--no-wait")
    names = ['topic="closed"', "auditors", "to-bank", 'node="']
    wait_until(lambda: all(name in pages(admin) for name in [*names, "'subject': 'to-bank"]), "the admin sees all")

    stranger = Api(secured)
    assert [name for name in names if name in pages(stranger)] == []
    status, health = stranger.request("GET", "//healthz")
    assert (status, health["status"]) == (200, "degraded")
    assert {"kind": "link_stalled", "subject": "", "message": "log in for the details"} in health["problems"]
    assert "sedge_healthy 0" in pages(stranger)
    assert secured.run_to_end("--probe").returncode == secured.run_to_end("--ready").returncode == 0

    ann = pages(Api(secured, "ann:pä:ss"))
    assert 'topic="open"' in ann and 'topic="closed"' not in ann
    assert Api(secured, "ann:wrong").status("//metrics") == 401
    with closing(http.client.HTTPConnection(*http_address(secured))) as proxy:
        login = base64.b64encode("ann:pä:ss".encode()).decode()
        proxy.request("GET", "/api/v1/topics", headers={"Authorization": f"Basic {login}"})
        assert b"open" in proxy.getresponse().read()
        proxy.request("GET", "/metrics")
        assert b'topic="open"' not in proxy.getresponse().read()

    secured.options += ["--http-monitoring", "open"]
    secured.restart()
    wait_until(lambda: 'topic="closed"' in pages(Api(secured)), "everybody sees the names")


def test_a_page_that_rebinds_its_name_gets_no_names_from_an_open_node(new_node):
    node = new_node()
    node.environment.pop("SEDGE_HTTP_MONITORING", None)
    Sedge(node.start()).run("topic", "create", "recipes")

    def metrics_for(host):
        with closing(http.client.HTTPConnection(*http_address(node))) as connection:
            connection.request("GET", "/metrics", headers={"Host": host})
            return connection.getresponse().read()

    wait_until(lambda: b"recipes" in metrics_for("localhost"), "the metrics name the topic")
    assert b"--http-host" in metrics_for("other.example") and b"recipes" not in metrics_for("other.example")


def test_monitoring_can_be_guarded_and_both_parts_turned_off(secured):
    options = secured.options
    secured.options = [*options, "--http-monitoring", "guarded", "--http-api", "off"]
    ann = Api(secured.restart(), "ann:pä:ss")
    wait_until(lambda: ann.status("//healthz") == 200, "the node knows its users")
    assert (Api(secured).status("//metrics"), ann.status("//metrics", Host="other.test")) == (401, 403)
    assert ann.status("/topics") == ann.status("//") == 404
    wait_until(lambda: 'topic="open"' in str(ann.request("GET", "//metrics")[1]), "the metrics of ann's topic")
    assert 'topic="closed"' not in str(ann.request("GET", "//metrics")[1])
    secured.options = [*options, "--http-monitoring", "off"]
    assert Api(secured.restart()).status("//healthz") == 404


def test_sighup_loads_new_certificates_and_keeps_the_old_ones_if_they_are_bad(secured, admin, certificates, tmp_path):
    other = Certificates(tmp_path / "other")
    stranger = other.client("admin")
    stranger.load_verify_locations(certificates.ca)
    with pytest.raises((ssl.SSLError, ConnectionError)):
        Api(secured, tls=stranger).get("/users")

    admin.get("/users")
    new_files, files = [*other.pair("server"), other.ca], [*certificates.pair("server"), certificates.ca]
    trusting_old = certificates.client("admin")
    shutil.copy(new_files[0], files[0])
    os.kill(secured.pid, signal.SIGHUP)
    wait_until(lambda: "is not the key of" in secured.log(), "the reload is refused")
    Api(secured, tls=trusting_old).get("/users")

    for new, old in zip(new_files, files, strict=True):
        shutil.copy(new, old)
    os.kill(secured.pid, signal.SIGHUP)
    wait_until(lambda: "tls=reloaded" in secured.log(), "the reload")
    Api(secured, tls=other.client("admin")).get("/users")
    admin.get("/users")


def test_wrong_tls_files_are_named(new_node, certificates, tmp_path):
    certificate, key = certificates.pair("server")
    locked, cut, windows = (str(tmp_path / name) for name in ("locked", "cut", "windows"))
    subprocess.run(["openssl", "pkey", "-in", key, "-aes128", "-passout", "pass:word", "-out", locked], check=True)
    pem = (certificates.folder / "server.pem").read_bytes()
    (tmp_path / "cut").write_bytes(pem[:200])
    (tmp_path / "windows").write_bytes(b"\xef\xbb\xbf" + pem.replace(b"\n", b"\r\n"))
    node = new_node()
    assert node.run_to_end("--check", "--tls-cert", windows, "--tls-key", key).returncode == 0
    for files, cause in [
        ((certificate, "", ""), "needs both"),
        ((key, certificate, ""), f"--tls-cert {key}: holds no certificate"),
        ((cut, key, ""), f"--tls-cert {cut}: OpenSSL cannot use it"),
        ((certificate, certificate, ""), "holds no private key"),
        ((certificate, certificates.pair("ann")[1], ""), "is not the key of"),
        ((certificate, locked, ""), "has a passphrase"),
        ((certificate, key, str(tmp_path)), f"--tls-client-ca {tmp_path}: cannot be read"),
    ]:
        options = zip(("--tls-cert", "--tls-key", "--tls-client-ca"), files, strict=True)
        done = node.run_to_end(*(word for option in options if option[1] for word in option))
        assert done.returncode == 2 and cause in done.stderr, done.stderr
    assert not node.data.exists()
