"""Today's code reads the protocol vectors of commit 28110cf, and writes every field that they have."""

import json
import subprocess

import msgpack
import pytest

from harness.node import BIN
from samples import HERE, missing_from


def load(folder, name):
    return {each["name"]: each for each in json.loads((folder / f"{name}.json").read_text())}


def released(name):
    return load(HERE / "v1/vectors", name)


def check_recoded(vector, *arguments):
    frame = bytes.fromhex(vector["hex"])
    done = subprocess.run([BIN / "compat_recode", *arguments], input=frame, capture_output=True)
    assert done.returncode == 0, done.stderr
    assert missing_from(msgpack.unpackb(done.stdout), msgpack.unpackb(frame)) == []


@pytest.mark.parametrize("name", released("requests"))
def test_request(name):
    check_recoded(released("requests")[name])


@pytest.mark.parametrize("name", released("responses"))
def test_response(name, tmp_path):
    api = name.split(",")[0].replace("error", "fetch")
    request = next(each for each in released("requests").values() if each["meaning"][1] == api)
    (tmp_path / "request").write_bytes(bytes.fromhex(request["hex"]))
    check_recoded(released("responses")[name], tmp_path / "request")


@pytest.mark.parametrize("name", ["batches", "crc32c", "key_hash"])
def test_vectors_of_stored_formats_are_unchanged(name):
    """unit.schema.vectors checks the code against schema/vectors, so these only have to stay there."""
    assert missing_from(load(HERE.parents[1] / "schema/vectors", name), released(name)) == []
