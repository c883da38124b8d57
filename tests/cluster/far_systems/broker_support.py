"""Links to MQTT brokers: their records, and the certificates of the far side."""

import json
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path

from harness import Client, Node, Sedge, wait_until
from harness.mosquitto import Mosquitto
from http_client import Certificates
from link_support import stored_count
from mqtt_support import Device, mosquitto, stored

# By default Mosquitto drops what exceeds 1,000 waiting messages for a client.
OPEN_BROKER = ("allow_anonymous true", "max_queued_messages 0", "set_tcp_nodelay true")
LINES_PER_PUBLISHER = 50_000  # mosquitto_pub ends at the packet id of its last line, and ids come round again
Record = tuple[str | None, str]  # a key and a value


def link_to(site: Node, remote: str, *options: object, name: str = "far") -> None:
    Sedge(site).run("link", "create", name, "--remote", remote, "--no-wait", *options)


def secret_file(path: Path, text: str) -> Path:
    path.write_text(f"{text}\n")
    path.chmod(0o600)
    return path


def counted(first: int, end: int, key: str = "plant/heat") -> list[Record]:
    return [(key, str(number)) for number in range(first, end)]


def write_records(node: Node, topic: str, records: Sequence[Record]) -> list[Record]:
    """To partition 0. Creates the topic if it is missing."""
    lines = "\n".join(json.dumps({"key": key, "value": value}) for key, value in records)
    Sedge(node).run("topic", "create", topic, "--if-not-exists")
    Sedge(node).run("produce", topic, "-p", "0", "--input", "json", stdin=lines.encode())
    return list(records)


def publish_lines(broker: Mosquitto, topic: str, lines: Sequence[bytes]) -> None:
    """Returns when the broker has acknowledged them."""
    for first in range(0, len(lines), LINES_PER_PUBLISHER):
        text = b"\n".join(lines[first : first + LINES_PER_PUBLISHER]) + b"\n"
        mosquitto("pub", broker, "-q", "1", "-t", topic, "-l", stdin=text)


def publish_records(broker: Mosquitto, records: Sequence[Record]) -> list[Record]:
    """They have one key."""
    (topic,) = {key for key, _ in records}
    publish_lines(broker, topic, [value.encode() for _, value in records])
    return list(records)


def received_through(device: Device, last: Record) -> list[Record]:
    """The device's next messages, up to and with that one."""
    found: list[Record] = []
    while last not in found[-1:]:
        message = device.next()
        found.append((message.topic, message.payload.decode()))
    return found


def stored_through(node: Node, last: Record, topic: str = "mqtt") -> list[Record]:
    """All records of the topic, once it has that one."""
    with Client(node) as client:
        wait_until(lambda: stored_count(client, topic), f"a record in {topic}")
    return wait_until(lambda: last in (found := stored(node, topic)) and found, f"{last} in {topic}")


def first_arrivals(records: Iterable[Record]) -> list[Record]:
    return list(dict.fromkeys(records))


def issue(
    certificates: Certificates,
    name: str,
    hosts: str = "IP:127.0.0.1,DNS:localhost",
    years: tuple[int, int] = (2020, 2120),
) -> tuple[str, str]:
    """A certificate and its key. Only `openssl ca` can choose the start of the validity."""
    folder = certificates.folder
    (folder / "issued").write_text("")
    (folder / "ca.conf").write_text(
        "[ca]\ndefault_ca = own\n[own]\ndatabase = issued\nnew_certs_dir = .\nrand_serial = yes\ndefault_md = sha256\n"
        "copy_extensions = copy\npolicy = names\n[names]\ncommonName = supplied\n"
    )
    for command in (
        f"req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout {name}.key -subj /CN={name} "
        f"-addext subjectAltName={hosts} -out request",
        f"ca -batch -notext -config ca.conf -cert ca.pem -keyfile ca.key -in request -out {name}.pem "
        f"-startdate {years[0]}0101000000Z -enddate {years[1]}0101000000Z",
    ):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return certificates.pair(name)


def client_certificate(certificates: Certificates) -> list[str]:
    certificate, key = certificates.pair("site")
    return ["--remote-cert", certificate, "--remote-key", key]


def tls_listener(port: int, certificates: Certificates, pair: tuple[str, str]) -> list[str]:
    """Mosquitto's settings for a second port."""
    return [f"listener {port} 127.0.0.1", f"cafile {certificates.ca}", f"certfile {pair[0]}", f"keyfile {pair[1]}"]
