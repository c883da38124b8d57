"""The installers refuse exactly those settings with which the new sedged would not start. systemctl is a mock."""

import os
import subprocess
from pathlib import Path

import pytest

from harness.node import BIN, PATIENCE_S

CHECK = Path(__file__).resolve().parents[2] / "scripts/packaging/debian/check_upgrade"
EVERYWHERE = 'listen = "0.0.0.0"\n'
ENTRY = '[[zmq_in]]\nsocket = "pull"\ntopic = "t"\n'


class Service:
    def __init__(self, folder: Path) -> None:
        self.folder, self.config = folder, folder / "sedge.toml"
        self.environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
        (folder / "systemctl").write_text(f'#!/bin/sh\ncat "{folder}/${{3#--property=}}"\n')
        (folder / "systemctl").chmod(0o755)

    def set_up(self, text: str, options: str = "", variables: str = "", variable_file: str = "") -> None:
        self.config.write_text(text)
        (self.folder / "variables").write_text(variable_file)
        for name, value in {
            "ExecStart": f"{{ path=/x ; argv[]=/x --config {self.config} {options} ; ignore_errors=no ; pid=0 }}",
            "Environment": variables,
            "EnvironmentFiles": f"/missing (ignore_errors=yes)\n{self.folder}/variables (ignore_errors=no)",
        }.items():
            (self.folder / name).write_text(value + "\n")

    def run(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run(words, env=self.environment, capture_output=True, text=True, timeout=PATIENCE_S)

    def refusal(self) -> str:
        done = self.run("sh", "-euc", '. "$0"; check_upgrade "$1"', CHECK, BIN.resolve() / "sedged")
        assert done.returncode == bool(done.stderr), done.stderr
        return done.stderr


@pytest.fixture
def service(tmp_path):
    return Service(tmp_path)


@pytest.mark.parametrize(
    "text, is_refused",
    [
        ("", False),
        ('listen = "localhost:7701"\nmqtt_listen = "[::1]:1883"\nkafka_listen = "127.0.0.2:9092"', False),
        (EVERYWHERE, True),
        ('listen = "127.example:7701"', True),
        (EVERYWHERE + "open = false", True),
        (EVERYWHERE + "open = true", False),
        (EVERYWHERE + "data_in_memory = true", True),
        *((f'{port}_listen = "*:7601"', True) for port in ("peer", "stream", "http", "kafka", "mqtt", "mqtt_ws")),
        ('http_listen = "*:7601"\nhttp = false', False),
        (ENTRY + 'bind = "tcp://*:5555"', True),
        (ENTRY + 'bind = "tcp://127.0.0.1:5555"', False),
        (ENTRY + 'bind = "ipc:///run/sedge/in"', False),
        (ENTRY + 'connect = "tcp://192.0.2.1:5555"', False),
    ],
)
def test_the_installers_and_the_node_agree(service, text, is_refused):
    service.set_up(text + "\n")
    assert ("SEDGE_OPEN=true" in service.refusal()) == is_refused
    assert service.run(BIN / "sedged", "--config", service.config, "--check").returncode == (2 if is_refused else 0)


def test_the_settings_of_the_service_count(service, keys):
    service.environment["SEDGE_OPEN"] = "true"  # only the installer has it
    for refused in ({"text": EVERYWHERE}, {"options": "--listen=0.0.0.0"}, {"variables": "SEDGE_LISTEN=0.0.0.0"}):
        service.set_up(**{"text": ""} | refused)
        assert "0.0.0.0:7701" in service.refusal()
    for remedy in (
        {"variables": '"OTHER=a b" SEDGE_OPEN=true'},
        {"variables": "SEDGE_OPEN=false", "variable_file": '# Sedge\nSEDGE_OPEN="true"\n'},
        {"options": "--open true"},
        {"options": " ".join(map(str, keys.node_options()))},
        {"variables": "SEDGE_MESH_SECRET=/run/credentials/of-a-stopped-service"},
    ):
        service.set_up(EVERYWHERE, **remedy)
        assert service.refusal() == ""


def test_without_a_service_the_variables_of_the_installer_count(service):
    service.config.write_text(EVERYWHERE)
    service.environment["SEDGE_CONFIG"] = str(service.config)
    assert "SEDGE_OPEN=true" in service.refusal()
    service.environment["SEDGE_OPEN"] = "true"
    assert service.refusal() == ""


def test_data_in_memory_is_refused_too(service, new_small_disk):
    text = f'data = "{new_small_disk(1).path}/not/made"\n'
    service.set_up(EVERYWHERE + text)
    assert "Environment=SEDGE_OPEN=true SEDGE_DATA_IN_MEMORY=true" in service.refusal()
    service.set_up(text, variables="SEDGE_DATA_IN_MEMORY=true")
    assert service.refusal() == ""
