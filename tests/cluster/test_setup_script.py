"""What scripts/setup asks for, with stand-ins for the package tools."""

import shutil
import subprocess

from harness.examples import ROOT


def setup_with(folder, tools):
    for name in ("bash", "grep", "mktemp", "rm", "env"):
        (folder / name).symlink_to(shutil.which(name))
    for name, script in tools.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    return subprocess.check_output([ROOT / "scripts/setup", "--build"], env={"PATH": folder}, cwd=folder, text=True)


def test_without_dpkg_it_lists_the_needs_and_goes_on(tmp_path):
    printed = setup_with(tmp_path, {})
    assert "no dpkg" in printed and "libzmq3-dev" in printed


def test_a_build_gets_no_tools_of_the_tests(tmp_path):
    printed = setup_with(
        tmp_path, {"dpkg-query": "", "dpkg": "echo amd64", "id": "echo 0", "apt-get": 'echo "$@" >asked'}
    )
    asked = (tmp_path / "asked").read_text().split("--no-install-recommends")[1].split()
    assert printed.split()[2:] == asked
    assert {each for each in asked if not each.endswith("-dev")} == {
        "g++",
        "cmake",
        "ninja-build",
        "ccache",
        "pkg-config",
    }
