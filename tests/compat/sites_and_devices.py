"""What format 4 stores about a hub's sites, and about the visits of MQTT clients."""

from harness import Client, Sedge, wait_until
from harness.version_2 import request_2
from mqtt_support import mosquitto, with_mqtt

SAMPLE_NAME = "node-with-sites.tar.xz"
REPORT = {
    "mesh_id": "ab12",
    "release": "sedge 0.4.0",
    "interval_ms": 60_000,
    "problems": ["disk_full"],
    "lag_records": 7,
}


def write(node):
    """Ends the node."""
    node.stop()
    sedge = Sedge(with_mqtt(node).start())
    with Client(node) as site:
        request_2(site, "report_site", report=REPORT)
    sedge.run("site", "expect", "ab*", "--within", "1h")
    mosquitto("pub", node, "-i", "boiler", "-q", "1", "-t", "t", "-m", "71")
    wait_until(lambda: sedge.json("mqtt", "client", "describe", "boiler")["state"] == "departed", "the device has left")
    wait_until(lambda: sedge.json("site", "describe", "ab12")["silent_ms"] >= 2_000, "the hub has stored the site")
    node.kill()
