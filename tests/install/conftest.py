"""scripts/test_packages runs these tests as root, and names the packages and the directory for downloads."""

import subprocess
import sys
from pathlib import Path

import pytest
from debian_root import DebianRoot, download, make_base, run

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))

from harness import Net

TOOLS = ["libnss-systemd", "curl", "openssh-server", "sudo", "mosquitto-clients", "keepalived"]


def pytest_addoption(parser):
    parser.addoption("--packages", type=Path, required=True, help="the output of scripts/package")
    parser.addoption("--downloads", type=Path, required=True, help="keeps the base system and Debian's packages")


@pytest.fixture(scope="session")
def packages(request):
    return request.config.getoption("--packages")


@pytest.fixture(scope="session")
def tarball(packages):
    [only] = packages.glob("sedge-*-linux-*.tar.gz")
    return only


@pytest.fixture(scope="session")
def unpacked(tarball, tmp_path_factory):
    folder = tmp_path_factory.mktemp("unpacked")
    run("tar", "-C", folder, "--strip-components=1", "-xf", tarball)
    return folder


@pytest.fixture
def own_network():
    """The test runs in a network namespace, at 10.77.0.1."""
    net = Net(0)
    yield
    net.clean_up()


@pytest.fixture(scope="session", autouse=True)
def lintian(request, packages, tmp_path_factory):
    """A function that returns lintian's exit code and report. lintian is slow, so it runs beside the other tests."""
    if not any(item.path.name == "test_lintian.py" for item in request.session.items):
        yield None
        return
    report = tmp_path_factory.mktemp("lintian") / "report"
    command = ["lintian", "--allow-root", "--display-info", "--no-override", "--fail-on=error,warning"]
    with report.open("w") as output:
        process = subprocess.Popen([*command, *packages.glob("*.deb")], stdout=output, stderr=output)
    yield lambda: (process.wait(), report.read_text())
    process.terminate()
    process.wait()


@pytest.fixture(scope="session")
def new_root(request, packages, tmp_path_factory):
    """new_root(name): a DebianRoot that is not started yet. Its apt offers our dependencies, and what the tests use."""
    downloads = request.config.getoption("--downloads")
    base, repository = downloads / "base.tar", downloads / "repository"
    folder = tmp_path_factory.mktemp("roots")
    downloads.mkdir(parents=True, exist_ok=True)
    run("apt-get", "update", "-oAcquire::Retries=3", "-oDPkg::Lock::Timeout=120")
    if not base.exists():
        make_base(base)
    run("tar", "-C", folder, "-xf", base, "./var/lib/dpkg/status")
    download(folder / "var/lib/dpkg/status", [*packages.glob("*.deb"), *TOOLS], repository)
    (repository / "Packages").write_text(run("apt-ftparchive", "packages", ".", cwd=repository, stderr=None))
    roots = []

    def make(name):
        roots.append(DebianRoot(folder / name, base, repository))
        return roots[-1]

    yield make
    for root in roots:
        root.stop()
