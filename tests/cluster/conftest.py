"""What every story may ask for: nodes and disks that are gone when it ends."""

import os
import shutil
import subprocess

import pytest

from harness import CutDisk, Keys, Net, Nodes, PowerFs, SmallDisk, network_missing, powerfs_missing
from harness.plain import Sockets


@pytest.fixture
def new_node(tmp_path):
    """new_node(name="node", options=[...], ...): a Node with a data directory of its own, not started yet."""
    nodes = Nodes(tmp_path)
    yield nodes.make
    nodes.clean_up()


@pytest.fixture
def node(new_node):
    return new_node().start()


@pytest.fixture
def keys(tmp_path):
    """For new_node(keys=keys) and Mesh(..., keys=keys)."""
    return Keys(tmp_path / "keys")


@pytest.fixture(params=["plain", "curve"])
def keys_or_none(request):
    """Runs a test without keys, and again with them."""
    return request.getfixturevalue("keys") if request.param == "curve" else None


@pytest.fixture
def sockets():
    """Plain zmq sockets."""
    opened = Sockets()
    yield opened
    opened.close()


@pytest.fixture
def own_network():
    """A loopback on which every port is free, and from which nothing else is within reach."""
    if reason := network_missing():
        pytest.skip(reason)
    net = Net(0)
    yield
    net.clean_up()


@pytest.fixture
def powerfs(tmp_path):
    reason = powerfs_missing()
    if reason:
        pytest.skip(reason)
    disk = PowerFs(tmp_path / "backing").mount()
    yield disk
    disk.clean_up()
    shutil.rmtree(tmp_path / "backing", ignore_errors=True)


@pytest.fixture
def cut_disk(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("mounting a file system needs root")
    try:
        disk = CutDisk(tmp_path / "disk", 400)
    except (subprocess.CalledProcessError, FileNotFoundError) as failure:
        pytest.skip(f"cannot mount an ext4 here: {getattr(failure, 'stderr', failure)}")
    yield disk
    disk.clean_up()


@pytest.fixture
def new_small_disk(tmp_path):
    """new_small_disk(megabytes): a mounted SmallDisk. Its nodes have to end before the story does."""
    disks = []

    def mount(megabytes):
        if os.geteuid() != 0:
            pytest.skip("mounting a small file system needs root")
        try:
            disks.append(SmallDisk(tmp_path / f"disk{len(disks)}", megabytes))
        except subprocess.CalledProcessError as failure:
            pytest.skip(f"cannot mount a tmpfs here: {failure.stderr.strip()}")
        return disks[-1]

    yield mount
    for disk in disks:
        disk.clean_up()
