"""The Containerfile's last stage and the compose file's nodes, carried out in a fresh root without a container engine.

The nodes share one network namespace, so each listens on a loopback address of its own, which /etc/hosts names.
"""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
import yaml
from debian_root import PATIENCE_S, children_of, wait_until

PACKAGING = Path(__file__).resolve().parents[2] / "scripts/packaging"


class Image:
    def __init__(self, root, packages):
        self.root = root
        text = re.sub(r"\\\n|^#.*\n", "", (PACKAGING / "Containerfile").read_text(), flags=re.MULTILINE)
        steps = [line.split(maxsplit=1) for line in text.split("\nFROM ")[-1].splitlines()[1:]]
        for instruction, argument in steps:
            if instruction == "COPY":
                _, *patterns, target = argument.split()
                root.file(target).mkdir(parents=True)
                for pattern in patterns:
                    shutil.copy(*packages.glob(Path(pattern).name), root.file(target))
            elif instruction == "RUN":
                root.sh(argument)
        settings = dict(steps)
        self.user = int(settings["USER"].split(":")[0])
        self.variables = dict(each.split("=") for each in settings["ENV"].split())
        self.volume = settings["VOLUME"]
        self.entry_point = json.loads(settings["ENTRYPOINT"])
        self.health_check = json.loads(settings["HEALTHCHECK"].split("CMD")[1])

    def start(self, **variables):
        return subprocess.Popen(self.root.command(self.entry_point, self.user, self.variables | variables))

    def stop(self, nodes):
        for node in nodes:
            [sedged] = children_of(node)  # nsenter does not pass signals on
            os.kill(sedged, signal.SIGTERM)
        assert [node.wait(PATIENCE_S) for node in nodes] == [0] * len(nodes)

    def is_healthy(self):
        return subprocess.run(self.root.command(self.health_check, self.user), capture_output=True).returncode == 0


@pytest.fixture(scope="module")
def image(new_root, packages):
    root = new_root("image")
    root.start(with_systemd=False)
    yield Image(root, packages)
    root.stop()


def test_image_runs_a_node_without_root(image):
    assert image.user != 0 and not image.root.file("/usr/lib/systemd/systemd").exists()
    assert not image.is_healthy()
    node = image.start()
    wait_until(image.is_healthy, "the health check passes")
    image.root.sh("sedge topic create readings", user=image.user)
    image.stop([node])
    assert not image.is_healthy()
    assert any(image.root.file(image.volume).iterdir())


def test_composed_mesh_survives_a_restart_with_changed_addresses(image):
    services = yaml.safe_load((PACKAGING / "compose.yaml").read_text())["services"]
    assert len(services) == 3

    def start(hosts):
        addresses = {name: f"127.0.0.{host}" for name, host in zip(services, hosts, strict=True)}
        image.root.write("/etc/hosts", "".join(f"{address} {name}\n" for name, address in addresses.items()))
        nodes = []
        for name, service in services.items():
            assert (PACKAGING / service["build"]["context"] / service["build"]["dockerfile"]).is_file()
            assert service["volumes"] == [f"{name}:{image.volume}"]
            apart = {"SEDGE_LISTEN": f"{addresses[name]}:7701", "SEDGE_DATA": f"{image.volume}/{name}"}
            nodes.append(image.start(**service["environment"], **apart))
        for name in services:
            healthy = f"sedge -n {name}:7701 cluster health && sedge -n {name}:7701 cluster voters | grep -c sedge3"
            wait_until(lambda check=healthy: image.root.succeeds(check), f"{name} finds the mesh healthy")
        return nodes

    nodes = start([11, 12, 13])
    image.root.sh("sedge -n sedge1:7701 topic create kept -r 3 -c min_insync=3")
    image.root.sh("echo before | sedge -n sedge2:7701 produce kept")
    image.stop(nodes)
    nodes = start([12, 14, 11])  # two nodes get an address that another has had
    image.root.sh("echo after | sedge -n sedge3:7701 produce kept")
    assert image.root.sh("sedge -n sedge1:7701 consume kept -e") == "before\nafter\n"
    image.stop(nodes)
