"""The Containerfile's last stage and the compose file's nodes, carried out in an empty root without a container engine.

The nodes share one network namespace, so each listens on a loopback address of its own, which /etc/hosts names.
"""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from debian_root import PATIENCE_S, run, wait_until

PACKAGING = Path(__file__).resolve().parents[2] / "scripts/packaging"
CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")


class Image:
    def __init__(self, folder, tarball):
        self.root, self.nodes = folder / "image", []
        text = re.sub(r"\\\n|^#.*\n", "", (PACKAGING / "Containerfile").read_text(), flags=re.MULTILINE)
        build, last = text.split("\nFROM scratch\n")
        run("install", "-D", "-t", folder / "sedge/build/packages", tarball)
        run("install", "-D", CERTIFICATES, f"{folder}{CERTIFICATES}")
        # The tarball and this machine's certificates stand in for the steps before the last.
        run("sh", "-c", build.rpartition("\nRUN ")[2], cwd=folder / "sedge")
        steps = [line.split(maxsplit=1) for line in last.splitlines()]
        for instruction, argument in steps:
            if instruction == "COPY":
                _, *owner, source, target = argument.split()
                if target.endswith("/"):
                    run("install", "-D", "--mode=644", "-t", f"{self.root}{target}", f"{folder}{source}")
                else:
                    shutil.copytree(f"{folder}{source}", f"{self.root}{target}")
                run("chown", "-R", owner[0].removeprefix("--chown=") if owner else "0", f"{self.root}{target}")
        (self.root / "proc").mkdir()  # as every engine does
        settings = dict(steps)
        self.user = int(settings["USER"].split(":")[0])
        self.variables = dict(each.split("=") for each in settings["ENV"].split())
        self.volume = settings["VOLUME"]
        self.entry_point = json.loads(settings["ENTRYPOINT"])
        self.health_check = json.loads(settings["HEALTHCHECK"].split("CMD")[1])

    def inside(self, words, **variables):
        """The arguments of subprocess.Popen()."""
        user = [f"--setuid={self.user}", f"--setgid={self.user}"]
        enter = [shutil.which("unshare"), "--mount-proc", f"--root={self.root}", *user]
        return {"args": [*enter, *words], "env": self.variables | {"SEDGE_DATA_IN_MEMORY": "true"} | variables}

    def start(self, **variables):
        self.nodes.append(subprocess.Popen(**self.inside(self.entry_point, **variables)))

    def stop(self):
        nodes, self.nodes = self.nodes, []
        for node in nodes:
            node.terminate()
        assert [node.wait(PATIENCE_S) for node in nodes] == [0] * len(nodes)

    def sedge(self, words, stdin=""):
        return subprocess.check_output(
            **self.inside(["sedge", *words.split()]), input=stdin, text=True, timeout=PATIENCE_S
        )

    def succeeds(self, words):
        return subprocess.run(**self.inside(words)).returncode == 0


@pytest.fixture
def image(tmp_path, tarball, own_network):
    made = Image(tmp_path, tarball)
    yield made
    made.stop()


def test_image_runs_a_node_without_root(image):
    files = {each.name for each in image.root.rglob("*") if each.is_file() and each.parent.name != "licenses"}
    assert image.user != 0 and files == {"sedged", "sedge", CERTIFICATES.name}
    assert not image.succeeds(image.health_check)
    refused = subprocess.run(**image.inside(image.entry_point), capture_output=True, text=True, timeout=PATIENCE_S)
    assert refused.returncode == 2 and "SEDGE_OPEN=true" in refused.stderr
    [documented] = re.findall(r"^docker run .*", (PACKAGING / "../../docs/guide/install.md").read_text(), re.MULTILINE)
    image.start(**dict(re.findall(r"-e (\w+)=(\S+)", documented)))
    wait_until(lambda: image.succeeds(image.health_check), "the health check passes")
    image.sedge("topic create readings")
    image.stop()
    assert not image.succeeds(image.health_check)
    assert any(Path(f"{image.root}{image.volume}").iterdir())


def test_composed_mesh_survives_a_restart_with_changed_addresses(image):
    services = yaml.safe_load((PACKAGING / "compose.yaml").read_text())["services"]
    assert len(services) == 3

    def start(hosts):
        addresses = {name: f"127.0.0.{host}" for name, host in zip(services, hosts, strict=True)}
        (image.root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in addresses.items()))
        for name, service in services.items():
            assert (PACKAGING / service["build"]["context"] / service["build"]["dockerfile"]).is_file()
            assert service["volumes"] == [f"{name}:{image.volume}"]
            apart = {"SEDGE_LISTEN": f"{addresses[name]}:7701", "SEDGE_DATA": f"{image.volume}/{name}"}
            image.start(**service["environment"], **apart)
        for name in services:
            image.sedge(f"-n {name} cluster wait")
            assert "sedge3" in image.sedge(f"-n {name} cluster voters")
            wait_until(
                lambda name=name: image.succeeds(["sedge", "-n", name, "cluster", "health"]),
                f"{name} finds the mesh healthy",
            )

    start([11, 12, 13])
    image.sedge("-n sedge1 topic create kept -r 3 -c min_insync=3")
    image.sedge("-n sedge2 produce kept", "before")
    image.stop()
    start([12, 14, 11])  # two nodes get an address that another has had
    image.sedge("-n sedge3 produce kept", "after")
    assert image.sedge("-n sedge1 consume kept -e") == "before\nafter\n"
