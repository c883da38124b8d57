"""A fresh Debian 12 system in a directory, run by systemd-nspawn with no network but its own loopback."""

import copy
import os
import signal
import subprocess
import threading
import time
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
PATIENCE_S = 300
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "LANG": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}
ENVIRONMENT["SEDGE_DATA_IN_MEMORY"] = "true"  # scripts/test_packages keeps the systems on a tmpfs


def run(*command, **options):
    """Returns the output, with stderr, of a command that must succeed."""
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "input": ""} | options
    done = subprocess.run(command, timeout=PATIENCE_S, **options)
    assert done.returncode == 0, f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout}"
    return done.stdout


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE_S / 3
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain until {what}"
        threading.Event().wait(0.1)


def make_base(archive):
    """Writes a minimal system as a tar file, from the Debian mirrors that this machine's apt uses."""
    line = "deb $(REPO_URI) $(RELEASE) main"
    listed = run("apt-get", "indextargets", "--format", line, "Origin: Debian", "Component: main").splitlines()
    sources = sorted(
        {each for each in listed if each.split()[2] in ("bookworm", "bookworm-updates", "bookworm-security")}
    )
    assert sources, "apt knows no mirror of Debian 12: run apt-get update"
    unfinished = archive.with_name("unfinished.tar")
    options = ["--variant=apt", "--dpkgopt=force-unsafe-io"]
    run("mmdebstrap", *options, "bookworm", unfinished, "-", input="\n".join(sources) + "\n")
    unfinished.rename(archive)


def download(status, wanted, folder):
    """Puts into `folder` what a system with the dpkg status file `status` needs to install `wanted`."""
    (folder / "partial").mkdir(parents=True, exist_ok=True)
    settings = [f"Dir::State::status={status}", f"Dir::Cache={folder}", f"Dir::Cache::archives={folder}"]
    settings += ["Debug::NoLocking=true", "Acquire::Retries=3"]
    run("apt-get", *(f"-o{each}" for each in settings), "install", "-y", "-d", "--no-install-recommends", *wanted)


def children_of(process):
    return [int(pid) for pid in subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True).stdout.split()]


def own_cgroups():
    """This process's directories in the hierarchies that systemd uses."""
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    top = Path("/sys/fs/cgroup")
    if (top / "cgroup.controllers").exists():
        return [top / paths[""].lstrip("/")]
    hierarchies = {"unified": "", "systemd": "name=systemd"}
    return [top / name / paths[key].lstrip("/") for name, key in hierarchies.items() if (top / name).exists()]


class DebianRoot:
    """Its apt installs from the directory `repository`, which it sees as /repository."""

    def __init__(self, path, base, repository):
        self.path, self._repository = path, repository
        self._nspawn, self._init, self._cgroups = None, None, []
        path.mkdir()
        run("tar", "--numeric-owner", "-C", path, "-xf", base)
        self.write("/etc/apt/sources.list", "deb [trusted=yes] file:/repository ./\n")
        self.write("/etc/hosts", "127.0.0.1 localhost\n")
        self.write("/etc/systemd/system/service.d/memory.conf", "[Service]\nEnvironment=SEDGE_DATA_IN_MEMORY=true\n")

    @property
    def _console(self):
        return self.path.with_suffix(".console")

    def clone(self, name):
        """Of a stopped system. The copy shares the files in /usr."""
        twin = copy.copy(self)
        twin.path = self.path.with_name(name)
        twin.path.mkdir()
        for each in self.path.iterdir():
            run("cp", "-al" if each.name == "usr" else "-a", each, twin.path)
        return twin

    def file(self, name):
        return self.path / name.lstrip("/")

    def write(self, name, text):
        self.file(name).parent.mkdir(parents=True, exist_ok=True)
        self.file(name).write_text(text)

    def start(self, with_systemd, network=None):
        """`network` names a network namespace."""
        command = ["systemd-nspawn", "--quiet", f"--directory={self.path}"]
        command += [f"--machine=sedge-test-{os.getpid()}-{self.path.name}"]
        command += [f"--network-namespace-path=/run/netns/{network}" if network else "--private-network"]
        command += ["--capability=CAP_NET_ADMIN"]  # for keepalived
        command += ["--register=no", "--link-journal=no", "--resolv-conf=off", "--timezone=off"]
        command += ["--console=passive", f"--bind-ro={self._repository}:/repository"]
        if not Path("/run/systemd/system").exists():
            # No systemd on this machine gives the container a control group, so it gets one below ours.
            command.append("--keep-unit")
            self._cgroups = [each / f"sedge-test-{os.getpid()}-{self.path.name}" for each in own_cgroups()]
        for cgroup in self._cgroups:
            cgroup.mkdir()
        command += ["--boot"] if with_systemd else ["--as-pid2", "tail", "-f", "/dev/null"]
        with self._console.open("w") as console:
            self._nspawn = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                env=os.environ | {"SYSTEMD_NSPAWN_TMPFS_TMP": "0"},
                preexec_fn=self._enter_cgroups,
            )
        wait_until(self._find_init, "the container starts")
        if with_systemd:
            wait_until(lambda: self.succeeds("systemctl is-active multi-user.target"), "the container has booted")

    def _enter_cgroups(self):
        for cgroup in self._cgroups:
            (cgroup / "cgroup.procs").write_text("0")

    def _find_init(self):
        assert self._nspawn.poll() is None, f"systemd-nspawn has failed:\n{self._console.read_text()}"
        for child in children_of(self._nspawn):
            try:
                if Path(f"/proc/{child}/comm").read_text().strip() in ("systemd", "(sd-stubinit)"):
                    self._init = child
            except OSError:
                continue  # a helper that has ended
        return self._init is not None

    def command(self, words, user=0, variables=None):
        """The command line that runs `words` inside."""
        enter = ["nsenter", f"--target={self._init}", "--all", f"--setuid={user}", f"--setgid={user}"]
        assignments = [f"{name}={value}" for name, value in (ENVIRONMENT | (variables or {})).items()]
        return [*enter, "/usr/bin/env", "--ignore-environment", *assignments, *words]

    def sh(self, script, **how):
        return run(*self.command(["bash", "-e", "-o", "pipefail", "-c", script], **how))

    def succeeds(self, script, **how):
        command = self.command(["bash", "-c", script], **how)
        return subprocess.run(command, input=b"", capture_output=True, timeout=PATIENCE_S).returncode == 0

    def install(self, packages):
        return self.sh(f"apt-get install -y --no-install-recommends {packages}")

    def stop(self):
        """The end of the container's first process ends all its others."""
        if self._nspawn is not None:
            if self._nspawn.poll() is None:
                os.kill(self._init or self._nspawn.pid, signal.SIGKILL)
            self._nspawn.wait(PATIENCE_S)
        for cgroup in self._cgroups:
            for folder, _, _ in os.walk(cgroup, topdown=False):
                os.rmdir(folder)
        self._nspawn, self._init, self._cgroups = None, None, []
