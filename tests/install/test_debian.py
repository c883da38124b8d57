"""The life of an installation under a real systemd. Each test goes on with the system that the one before has left."""

import re
import shutil

import pytest
from debian_root import PROJECT, run, wait_until

USER = 1000
DAEMON = "/packages/sedged_*.deb /packages/sedge_*.deb"
CONFIGURATION = "/etc/sedge/sedge.toml"


def code_block(page, containing):
    blocks = re.findall(r"^```\w+\n(.*?)^```$", (PROJECT / page).read_text(), re.DOTALL | re.MULTILINE)
    return next(block for block in blocks if containing in block)


@pytest.fixture(scope="module")
def system(new_root, packages):
    root = new_root("system")
    shutil.copytree(packages, root.file("/packages"))
    root.start(with_systemd=False)
    root.sh(f"apt-get update; useradd --create-home --uid {USER} operator1")
    root.install("libnss-systemd")
    root.stop()
    root.start(with_systemd=True)
    yield root
    print(root.sh("journalctl --no-pager --lines=60 --unit=sedged"))
    root.stop()


def as_user(system, script):
    return system.sh(f"cd; {script}", user=USER, variables={"HOME": "/home/operator1"})


def service(system, key):
    return system.sh(f"systemctl show --value --property={key} sedged").strip()


def write_record(system):
    as_user(system, "sedge topic create kept; echo precious | sedge produce kept")


def has_record(system):
    return as_user(system, "sedge --timeout 1m consume kept -e") == "precious\n"


def erase_installation(system):
    system.sh("apt-get purge -y sedged sedge; userdel sedge; rm -r /var/lib/sedge")


def check_open_node_is_upgraded_only_if_asked(system, upgrade):
    def state():
        return system.sh("stat -c %i $(command -v sedged)")

    before, listen = state(), 'listen = "0.0.0.0"'
    system.sh(f"echo '{listen}' >>{CONFIGURATION}")
    assert "SEDGE_OPEN=true" in system.sh(f"! SEDGE_OPEN=true {upgrade}") and state() == before
    system.write("/etc/systemd/system/sedged.service.d/open.conf", "[Service]\nEnvironment=SEDGE_OPEN=true\n")
    system.sh(f"systemctl daemon-reload; {upgrade}")
    assert state() != before and has_record(system)
    system.sh(f"sed -i '/^{listen}/d' {CONFIGURATION}; rm -r /etc/systemd/system/sedged.service.d")
    system.sh("systemctl daemon-reload; systemctl reset-failed; systemctl restart sedged")


def test_installation_creates_no_mesh(system):
    assert "systemctl enable --now sedged" in system.install(DAEMON)
    assert (service(system, "ActiveState"), service(system, "UnitFileState")) == ("inactive", "disabled")
    assert not system.file("/var/lib/sedge").exists()
    assert system.sh("systemd-analyze verify --man=no sedged.service") == ""


def test_service_runs_as_the_system_user(system):
    system.sh("systemctl enable --now sedged")
    assert system.sh(f"stat -c %U /proc/{service(system, 'MainPID')} /var/lib/sedge") == "sedge\nsedge\n"
    assert 0 < int(system.sh("id -u sedge")) < USER
    assert not system.succeeds("ls /var/lib/sedge", user=USER)
    system.sh("systemctl reload sedged")
    write_record(system)


def test_service_has_port_443_a_socket_in_tmp_and_data_below_home(system):
    drop_in = "/etc/systemd/system/sedged.service.d"
    settings = "SEDGE_DATA=/home/operator1/data SEDGE_HTTP_LISTEN=127.0.0.1:443 SEDGE_IPC_LISTEN=/tmp/sedge.sock"
    system.write(f"{drop_in}/edge.conf", f"[Service]\nReadWritePaths=/home/operator1/data\nEnvironment={settings}\n")
    try:
        system.sh("install -d -o sedge /home/operator1/data; chmod o+x /home/operator1")
        system.sh("systemctl daemon-reload; systemctl restart sedged")
        system.sh("sedged --probe --http-listen 127.0.0.1:443; ls /home/operator1/data/journal")
        command = "sedge --timeout 2s -n ipc:///tmp/sedge.sock topic list"
        system.sh(f"runuser -u operator1 -G sedge -g operator1 -- {command}; ! runuser -u operator1 -- {command}")
    finally:
        system.sh(f"rm -r {drop_in}; systemctl daemon-reload; systemctl restart sedged; rm -r /home/operator1/data")


def test_quick_start_of_the_readme(system):
    commands = code_block("README.md", "sedge produce")
    promised = re.findall(r'# prints "([^"]+)"', commands)
    assert promised and set(promised) <= set(as_user(system, commands).splitlines())


def test_manual_pages_have_every_command_and_option(system):
    def offered(*words):
        return re.findall(r"^(\S+)\t", as_user(system, f"sedge __complete {' '.join(words)}"), re.MULTILINE)

    def page(name):
        return system.sh(f"zcat /usr/share/man/man?/{name}.?.gz").replace(r"\-", "-")

    for command in offered("''"):
        text = page(f"sedge-{command}")
        assert f"sedge-{command}(1)" in page("sedge")
        verbs = offered(command, "''") if f"sedge {command} COMMAND" in text else [""]
        for verb in verbs:
            assert f"sedge {command} {verb}" in text
            assert [each for each in offered(command, verb, "--") if each not in text] == []
    options = set(re.findall(r"--[a-z-]+", system.sh("sedged --help")))
    assert "--join" in options and options <= set(re.findall(r"--[a-z-]+", page("sedged")))


def test_completions_are_where_the_shells_look(system):
    for shell, path in (
        ("bash", "bash-completion/completions/sedge"),
        ("zsh", "zsh/vendor-completions/_sedge"),
        ("fish", "fish/vendor_completions.d/sedge.fish"),
    ):
        system.sh(f"sedge completion {shell} | cmp - /usr/share/{path}")


def test_first_cpp_program_of_the_guide(system):
    system.install("/packages/libsedge-dev_*.deb")
    as_user(system, code_block("docs/guide/programs.md", "sedge topic create"))
    system.write("/home/operator1/main.cc", code_block("docs/guide/programs.md", "#include <sedge/sedge.h>"))
    # Debian 12 has no GCC 16, so this machine compiles the program with the installed files.
    flags = system.sh("pkg-config --cflags --libs sedge").split()
    folders = [f"-I{system.file('/usr/include')}", f"-L{system.file('/usr/lib')}"]
    home = system.file("/home/operator1")
    run("g++", "-std=c++20", "main.cc", *folders, *flags, "-static-libstdc++", "-static-libgcc", cwd=home)
    assert "71.5" in as_user(system, "./a.out").splitlines()


@pytest.mark.parametrize("owner", ["sedge", "root"])
def test_service_reads_a_mesh_secret(system, owner):
    if owner == "root":
        unit = (PROJECT / "node/sedged.service").read_text()
        lines = re.findall(r"^#((?:LoadCredential|Environment)=.*)", unit, re.MULTILINE)
    else:
        lines = ["Environment=SEDGE_MESH_SECRET=/etc/sedge/mesh.key_secret SEDGE_ADMIN_KEY=/etc/sedge/admin.key"]
    system.write("/etc/systemd/system/sedged.service.d/keys.conf", "\n".join(["[Service]", *lines, ""]))
    try:
        system.sh(f"sedge security init /etc/sedge; chown {owner} /etc/sedge/mesh.key_secret")
        system.sh("systemctl daemon-reload; systemctl restart sedged")
        keys = "--mesh-key /etc/sedge/mesh.key --identity /etc/sedge/admin.key_secret"
        assert system.sh(f"sedge {keys} consume kept -e") == "precious\n"
    finally:
        system.sh("rm -r /etc/sedge/*.key* /etc/systemd/system/sedged.service.d")
        system.sh("systemctl daemon-reload; systemctl restart sedged")


def test_watchdog_restarts_a_node_that_hangs(system):
    assert service(system, "WatchdogUSec") == "1min"
    system.write("/etc/systemd/system/sedged.service.d/quick.conf", "[Service]\nWatchdogSec=4s\nLimitCORE=0\n")
    system.sh("systemctl daemon-reload; systemctl restart sedged")
    pid, fed = service(system, "MainPID"), service(system, "WatchdogTimestampMonotonic")
    wait_until(lambda: service(system, "WatchdogTimestampMonotonic") != fed, "the node feeds the watchdog")
    assert service(system, "MainPID") == pid
    system.sh(f"kill -STOP {pid}; rm -r /etc/systemd/system/sedged.service.d; systemctl daemon-reload")
    wait_until(lambda: service(system, "MainPID") not in (pid, "0"), "systemd restarts the node")
    assert "Watchdog timeout" in system.sh("journalctl --sync; journalctl --unit=sedged")
    assert has_record(system)


def test_upgrade_restarts_the_node_and_keeps_its_configuration(system, packages, tmp_path):
    run("dpkg-deb", "--raw-extract", *packages.glob("sedged_*.deb"), tmp_path / "next")
    run("sed", "-i", "/^Version:/s/$/.1/", tmp_path / "next/DEBIAN/control")
    run("dpkg-deb", "-Znone", "--build", tmp_path / "next", system.file("/next.deb"))
    system.sh(f"""echo 'log_level = "debug"' >>{CONFIGURATION}""")
    pid = service(system, "MainPID")
    system.install("/next.deb")
    assert service(system, "ActiveState") == "active" and service(system, "MainPID") != pid
    assert 'log_level = "debug"' in system.sh("sedged --check")
    assert has_record(system)


def test_package_refuses_to_upgrade_a_node_that_would_not_start(system):
    check_open_node_is_upgraded_only_if_asked(system, "dpkg --install /next.deb")


def test_upgrade_does_not_start_a_disabled_service(system):
    system.sh("systemctl disable --now sedged")
    system.install("--reinstall /next.deb")
    assert (service(system, "ActiveState"), service(system, "UnitFileState")) == ("inactive", "disabled")
    system.sh("systemctl enable --now sedged")


def test_remove_and_purge_keep_the_records(system):
    pid = service(system, "MainPID")
    assert "records stay in /var/lib/sedge" in system.sh("apt-get remove -y sedged")
    assert not system.succeeds(f"test -e /proc/{pid}") and system.file(CONFIGURATION).exists()
    assert "records stay in /var/lib/sedge" in system.sh("apt-get purge -y sedged")
    assert not system.file(CONFIGURATION).exists()
    system.install(DAEMON)
    assert service(system, "ActiveState") == "inactive"
    system.sh("systemctl enable --now sedged")
    assert has_record(system)


def test_package_takes_over_from_a_unit_with_a_dynamic_user(system):
    """Such as `cmake --install` of release 0.1 has left it."""
    erase_installation(system)
    system.sh(f"""
        tar -C /usr --strip-components=1 --no-overwrite-dir --wildcards -xf /packages/*.tar.gz '*/bin' '*/lib/systemd'
        sed -i 's|/usr/local/|/usr/|; s|^Group=.*|DynamicUser=yes|' /usr/lib/systemd/system/sedged.service
        mkdir -p /etc/sedge; echo 'name = "old"' >{CONFIGURATION}
        systemctl daemon-reload; systemctl enable --now sedged; test -L /var/lib/sedge; id sedge""")
    write_record(system)
    system.install(f"-o Dpkg::Options::=--force-confold {DAEMON}")
    assert system.sh(f"stat -c %u /proc/{service(system, 'MainPID')}") == system.sh(
        "grep ^sedge: /etc/passwd | cut -d: -f3"
    )
    assert system.sh("find /var/lib/sedge -type l -o ! -user sedge") == ""
    assert 'name = "old"' in system.sh("sedged --check")
    assert has_record(system)


def test_tarball_installs_as_the_manual_says(system):
    erase_installation(system)
    commands = code_block("docs/guide/install.md", "tar -xf")
    system.sh("cd /packages; " + commands.replace("sudoedit", "test -f").replace("sudo ", "").replace("-amd64", ""))
    assert system.sh(f"readlink /proc/{service(system, 'MainPID')}/exe") == "/usr/local/bin/sedged\n"
    write_record(system)
    assert has_record(system)


def test_install_script_upgrades_a_running_node(system):
    system.sh(f"""echo 'log_level = "debug"' >>{CONFIGURATION}""")
    pid = service(system, "MainPID")
    system.sh("/packages/sedge-*/install")
    assert service(system, "ActiveState") == "active" and service(system, "MainPID") != pid
    assert 'log_level = "debug"' in system.sh("sedged --check")
    assert has_record(system)


def test_install_script_refuses_to_upgrade_a_node_that_would_not_start(system):
    check_open_node_is_upgraded_only_if_asked(system, "/packages/sedge-*/install")
