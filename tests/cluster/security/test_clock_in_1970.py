"""A node that starts in 1970 judges certificates by the latest time that it has trusted."""

import ssl
import subprocess
import time
from pathlib import Path

import pytest

from harness import Sedge, wait_until
from http_client import Api, Certificates

DAY_MS = 86_400_000


@pytest.fixture
def in_1970(tmp_path):
    library = tmp_path / "clock.so"
    source = Path(__file__).with_name("clock_in_1970.cc")
    subprocess.run(["g++", "-std=c++20", "-shared", "-fPIC", source, "-o", library], check=True)
    return {"LD_PRELOAD": str(library)}


def is_served(node, tls):
    try:
        return Api(node, tls=tls).status("/topics") == 200
    except ssl.SSLError, ConnectionError:
        return False


def test_certificates_work_in_1970_unless_they_had_expired(new_node, tmp_path, in_1970):
    certificates, data = Certificates(tmp_path / "tls"), tmp_path / "data"
    options, trusted = certificates.node_options(), data / "trusted-time"
    lasting = certificates.client("lasting")
    certificates.pair("brief")
    certificates.renew("brief", days=3)
    brief = certificates.client("brief")

    def served_in_1970():
        node = new_node(data=data, options=options, environment=in_1970).start()
        served = is_served(node, lasting), is_served(node, brief)
        node.kill()
        return served

    assert served_in_1970() == (True, True)
    assert not trusted.exists()

    # The clock was trusted while it ran ten days ahead.
    now_ms = int(time.time() * 1000)
    trusted.write_text(f"{now_ms + 10 * DAY_MS}\n")
    assert served_in_1970() == (True, False)

    # Further ahead it locks everybody out, and health tells.
    trusted.write_text(f"{now_ms + 10_000 * DAY_MS}\n")
    node = new_node(data=data, options=options, environment=in_1970).start()
    assert not is_served(node, lasting)
    wait_until(
        lambda: b"certificate_expired" in Sedge(node).run("--json", "cluster", "health", ok=False).stdout,
        "health tells",
    )
    node.kill()

    node = new_node(data=data, options=[*options, "--trust-clock"]).start()
    assert is_served(node, brief)
    wait_until(lambda: now_ms <= int(trusted.read_text()) < now_ms + DAY_MS, "the time is set back")
    node.kill()
    assert served_in_1970() == (True, True)
