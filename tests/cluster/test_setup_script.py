"""What scripts/setup asks for, with stand-ins for the package tools."""

import shutil
import subprocess

import pytest

from harness.examples import ROOT


def setup_with(folder, tools):
    for name in ("bash", "grep", "mktemp", "rm", "env", "dirname", "sort", "tail"):
        (folder / name).symlink_to(shutil.which(name))
    for name, script in ({"g++": "echo g++ 16.1.0", "cmake": "echo cmake version 4.4.0"} | tools).items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    command = [ROOT / "scripts/setup", "--build"]
    return subprocess.check_output(command, env={"PATH": folder}, stderr=subprocess.STDOUT, text=True)


def test_it_names_a_compiler_that_is_too_old(tmp_path):
    with pytest.raises(subprocess.CalledProcessError) as refusal:
        setup_with(tmp_path, {"g++": "echo 'g++ (Debian 12.2.0-14) 12.2.0'"})
    assert "needs GCC 16 or later, and the PATH has g++ 12.2.0" in refusal.value.output


def test_without_dpkg_it_lists_the_needs_and_goes_on(tmp_path):
    printed = setup_with(tmp_path, {})
    assert "no dpkg" in printed and "libzmq3-dev" in printed


def test_a_build_gets_no_tools_of_the_tests(tmp_path):
    printed = setup_with(
        tmp_path, {"dpkg-query": "", "dpkg": "echo amd64", "id": "echo 0", "apt-get": f'echo "$@" >{tmp_path}/asked'}
    )
    asked = (tmp_path / "asked").read_text().split("--no-install-recommends")[1].split()
    assert printed.split()[2:] == asked
    assert {each for each in asked if not each.endswith("-dev")} == {"ninja-build", "ccache", "pkg-config"}
