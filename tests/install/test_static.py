"""The static programs in a root that has nothing else, in a network namespace."""

import shutil
import ssl
import subprocess
import urllib.request

import pytest
from debian_root import PATIENCE_S, run, wait_until


@pytest.fixture
def empty_root(unpacked, tmp_path):
    shutil.copytree(unpacked / "bin", tmp_path / "bin")
    return tmp_path


@pytest.fixture
def start_node(empty_root, own_network, monkeypatch):
    monkeypatch.delenv("SEDGE_CONFIG", raising=False)  # the scripts name /dev/null, which this root lacks
    monkeypatch.setenv("SEDGE_DATA_IN_MEMORY", "true")
    nodes = []

    def start(*options):
        nodes.append(subprocess.Popen(["chroot", empty_root, "/bin/sedged", *options], stdout=subprocess.PIPE))
        assert nodes[-1].stdout.readline().startswith(b"ready ")

    yield start
    for node in nodes:
        node.terminate()
    assert [node.wait(PATIENCE_S) for node in nodes] == [0] * len(nodes)


def sedge(root, words, **how):
    return run("chroot", root, "/bin/sedge", *words.split(), **how)


def test_two_files_are_enough(empty_root, start_node):
    (empty_root / "sedge.toml").write_text('data = "données"\n')
    (empty_root / "lines").write_text("größe\n")
    start_node("--config", "sedge.toml")
    sedge(empty_root, "topic create t")
    sedge(empty_root, "produce t -z zstd lines")
    assert sedge(empty_root, "consume t -e") == "größe\n"
    assert (empty_root / "données/identity").exists()


def test_keys_tls_and_host_names_need_none_of_the_hosts_modules(empty_root, start_node):
    (empty_root / "etc").mkdir()
    (empty_root / "etc/hosts").write_text("10.77.0.1 edge1\n")
    (empty_root / "etc/nsswitch.conf").write_text("hosts: mdns4_minimal [UNAVAIL=return] files\n")
    sedge(empty_root, "security init keys")
    sedge(empty_root, "security tls tls --host edge1 --client admin")
    secured = "--mesh-secret keys/mesh.key_secret --admin-key keys/admin.key".split()
    secured += "--tls-cert tls/node.pem --tls-key tls/node.key --tls-client-ca tls/ca.pem".split()
    start_node("--data", "a", "--name", "a", "--listen", "edge1:7701", *secured)
    start_node("--data", "b", "--name", "b", "--listen", "edge1:7801", "--join", "edge1", *secured)
    admin = "-n edge1 --mesh-key keys/mesh.key --identity keys/admin.key_secret"
    wait_until(lambda: sedge(empty_root, f"{admin} cluster info").count("alive") == 2, "both nodes are members")
    sedge(empty_root, f"{admin} topic create t -r 2")
    sedge(empty_root, f"{admin} produce t", input="secret\n")
    tls = ssl.create_default_context(cafile=empty_root / "tls/ca.pem")
    tls.load_cert_chain(empty_root / "tls/admin.pem", empty_root / "tls/admin.key")
    url = "https://127.0.0.1:7780/api/v1/topics/t/records"
    wait_until(lambda: b"secret" in urllib.request.urlopen(url, context=tls).read(), "HTTPS serves the record")


def test_install_script_needs_only_busybox(unpacked, tmp_path):
    shutil.copytree(unpacked, tmp_path / "sedge")
    libraries = [word for word in run("ldd", shutil.which("busybox")).split() if word.startswith("/")]
    run("cp", "--parents", "--dereference", *libraries, tmp_path)
    run("install", "-D", shutil.which("busybox"), tmp_path / "bin/busybox")
    run("chroot", tmp_path, "/bin/busybox", "--install", "-s", "/bin")
    run("install", "-D", "/dev/null", tmp_path / "dev/null")
    (tmp_path / "tmp").mkdir()
    inside = ["chroot", tmp_path, "/bin/env", "-i", "PATH=/bin", "SEDGE_DATA_IN_MEMORY=true"]
    assert "no systemd" in run(*inside, "sedge/install")
    assert "/etc/sedge/sedge.toml" in run(*inside, "/usr/local/bin/sedged", "--check")

    (tmp_path / "etc/sedge/sedge.toml").write_text('listen = "0.0.0.0"\n')
    (tmp_path / "usr/local/bin/sedged").write_text("of an earlier release")
    refused = subprocess.run([*inside, "sedge/install"], capture_output=True, text=True, timeout=PATIENCE_S)
    assert refused.returncode == 1 and "SEDGE_OPEN=true" in refused.stderr
    assert (tmp_path / "usr/local/bin/sedged").read_text() == "of an earlier release"
    assert "Installed" in run(*inside, "SEDGE_OPEN=true", "sedge/install")

    for saved in ('name = "a"'.encode("utf-16"), "name = “a”".encode(), "# Tromsø\n".encode("cp1252")):
        (tmp_path / "etc/sedge/sedge.toml").write_bytes(saved)
        refused = subprocess.run([*inside, "sedge/install"], capture_output=True, text=True, timeout=PATIENCE_S)
        assert refused.returncode == 1 and "UTF-8" in refused.stderr
    (tmp_path / "etc/sedge/sedge.toml").write_text('\ufefflabels = { town = "Tromsø" }  # “ø”\r\n')
    assert "Installed" in run(*inside, "sedge/install")


def test_tarball_carries_the_licences(unpacked):
    licences = unpacked / "share/doc/sedge/licenses"
    assert {"sedge", "libc6", "libzmq5", "libssl", "liblmdb", "LGPL-2.1"} <= {each.name for each in licences.iterdir()}
    assert "\nzeromq3=" in (licences / "SOURCES").read_text()
