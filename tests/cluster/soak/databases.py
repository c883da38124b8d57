"""PostgreSQL and InfluxDB on loopback, and the manual's scripts that load a hub's readings into them."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import urllib.parse
import urllib.request
from pathlib import Path

from harness import wait_until
from harness.examples import ROOT, shell_blocks
from harness.node import BIN, free_base_port


class Database:
    """Its server and its loader each have a process group, which is only ever killed."""

    def __init__(self, name, hub):
        self.name, self.port, self.processes = name, free_base_port(), {}
        self.folder = Path(tempfile.mkdtemp(prefix="sedge-database-"))
        scripts = [block for block in shell_blocks(ROOT / "docs/reference/recipes.md") if block.startswith("#!")]
        for file, text in zip(("follow", "postgresql", "influxdb"), scripts, strict=True):
            (self.folder / f"{file}.sh").write_text(text)
            (self.folder / f"{file}.sh").chmod(0o755)
        self.environment = os.environ | {
            "PATH": f"{BIN}:{os.environ['PATH']}",
            "SEDGE_PROFILE": str(hub.folder),
            "TMPDIR": str(self.folder),
            "PGHOST": "127.0.0.1",
            "PGPORT": str(self.port),
            "PGUSER": "postgres",
            "INFLUX_URL": f"http://127.0.0.1:{self.port}",
        }

    def keep_running(self):
        commands = {"server": self.server_command(), "loader": ["./follow.sh", self.name, f"./{self.name}.sh"]}
        for role, command in commands.items():
            if role not in self.processes or self.processes[role].poll() is not None:
                self.kill(role)
                with (self.folder / f"{role}.log").open("a") as log:
                    self.processes[role] = subprocess.Popen(
                        command, cwd=self.folder, env=self.environment, stdout=log, stderr=log, start_new_session=True
                    )

    def kill(self, role):
        if process := self.processes.pop(role, None):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def wait_for_rows(self, count):
        """Each is (site, sensor, value, Unix time in ms)."""

        def enough():
            self.keep_running()
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                return len(rows := self.rows()) >= count and sorted(rows)

        try:
            return wait_until(enough, f"{count} rows in {self.name}", 120)
        except AssertionError:
            print(*(each.read_text()[-2_000:] for each in self.folder.glob("*.log")))
            raise

    def close(self):
        for role in list(self.processes):
            self.kill(role)
        shutil.rmtree(self.folder, ignore_errors=True)


class PostgreSql(Database):
    def __init__(self, hub):
        super().__init__("postgresql", hub)
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        shutil.chown(self.folder, "postgres")
        initdb = [self.programs / "initdb", "--no-sync", "-A", "trust", "-E", "UTF8", "-D", "data"]
        subprocess.run(initdb, cwd=self.folder, user="postgres", check=True, capture_output=True)

    def server_command(self):
        server = [self.programs / "postgres", "-D", "data", "-h", "127.0.0.1", "-p", str(self.port), "-k", self.folder]
        return ["setpriv", "--reuid", "postgres", *server]

    def rows(self):
        query = "SELECT json_build_array(site, sensor, value, (extract(epoch FROM time) * 1000)::bigint) FROM readings"
        done = subprocess.run(["psql", "-XAtc", query], env=self.environment, capture_output=True, check=True)
        return [tuple(json.loads(line)) for line in done.stdout.splitlines()]


class InfluxDb(Database):
    def __init__(self, hub):
        super().__init__("influxdb", hub)
        (self.folder / "influxdb.conf").write_text(
            f'reporting-enabled = false\nbind-address = "127.0.0.1:{self.port + 1}"\n[meta]\ndir = "meta"\n'
            f'[data]\ndir = "data"\nwal-dir = "wal"\n[http]\nbind-address = "127.0.0.1:{self.port}"\n'
        )

    def server_command(self):
        return ["influxd", "-config", "influxdb.conf"]

    def wait_for_database(self):
        def exists():
            with contextlib.suppress(OSError):
                return self.rows() is not None

        self.keep_running()
        wait_until(exists, "InfluxDB has its database")

    def rows(self):
        query = "CREATE DATABASE plant; SELECT site, sensor, value, text FROM readings"
        form = urllib.parse.urlencode({"db": "plant", "epoch": "ms", "q": query}).encode()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.port}/query", form) as response:
            series = json.load(response)["results"][1].get("series", [{"values": []}])
        return [
            (site, sensor, text if value is None else str(value), ms)
            for ms, site, sensor, value, text in series[0]["values"]
        ]
