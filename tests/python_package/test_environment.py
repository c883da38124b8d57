"""A client without an address reads the variables of the `sedge` command."""

import os

import pytest
import sedge

from harness.keys import Keys
from support import take, values


@pytest.fixture(autouse=True)
def no_variables(monkeypatch):
    for name in ("SEDGE_NODES", "SEDGE_MESH_KEY", "SEDGE_IDENTITY"):
        monkeypatch.delenv(name, raising=False)


def test_all_clients_find_a_node_with_keys(new_node, tmp_path, monkeypatch):
    keys = Keys(tmp_path)
    monkeypatch.setenv("SEDGE_NODES", new_node("secured", keys=keys).start().address)
    monkeypatch.setenv("SEDGE_MESH_KEY", f"{keys.mesh.public_file}\r")
    monkeypatch.setenv("SEDGE_IDENTITY", os.fspath(keys.identity.secret_file))
    with sedge.Admin() as admin, sedge.Producer() as producer:
        admin.create_topic("failed")
        producer.send(admin.create_topic("jobs").name, b"job")
    worker = sedge.Worker(topics="jobs", group="workers", retries=0, dead_letter="failed")
    worker.run(lambda record: (worker.stop(), int(record.value)))
    monkeypatch.setenv("SEDGE_IDENTITY", "missing.key_secret")
    with sedge.Consumer(topics="failed", identity=keys.identity.secret_file) as consumer:
        assert values(take(consumer, 1)) == [b"job"]
    with pytest.raises(sedge.KeyFileError, match=r"SEDGE_IDENTITY.*missing\.key_secret"):
        sedge.Admin()


@pytest.mark.parametrize(
    ("text", "nodes"),
    [("", "127.0.0.1:7701"), ("localhost, [::1],127.0.0.2:9", "localhost:7701,[::1]:7701,127.0.0.2:9")],
)
def test_the_default_host_and_port(monkeypatch, text, nodes):
    monkeypatch.setenv("SEDGE_NODES", text)
    with sedge.Admin() as admin:  # it connects only at its first call
        assert repr(admin).endswith(f" {nodes}>")


@pytest.mark.parametrize("variable", ["SEDGE_NODES", "SEDGE_MESH_KEY", "SEDGE_IDENTITY"])
def test_a_wrong_variable_is_named_unless_an_address_is_given(node, monkeypatch, variable):
    monkeypatch.setenv(variable, "not:valid")
    with pytest.raises(ValueError, match=variable):
        sedge.Admin()
    with sedge.Admin(node.address) as admin:
        assert admin.list_topics() == []
