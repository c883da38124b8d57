"""A node with keys for a benchmark, whose client is an ordinary user."""

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from bench_node import Node


@contextmanager
def secured_node(programs: Path, parent: str) -> Iterator[Node]:
    """The node's client_options are those of a user who may manage the benchmark's temporary topics."""

    def sedge(*words: str) -> None:
        subprocess.run([programs / "sedge", *words], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    with tempfile.TemporaryDirectory(prefix="sedge-bench-keys-") as keys:

        def options_of(user: str) -> list[str]:
            return ["--mesh-key", f"{keys}/mesh.key", "--identity", f"{keys}/{user}.key_secret"]

        sedge("security", "init", keys)
        secrets = ["--mesh-secret", f"{keys}/mesh.key_secret", "--admin-key", f"{keys}/admin.key"]
        with Node(programs, parent, *secrets) as node:
            as_admin = ["-n", node.address, *options_of("admin")]
            sedge(*as_admin, "user", "add", "bench", "--out", keys)
            sedge(*as_admin, "acl", "allow", "bench", "manage", "--topic", "bench-*")
            node.client_options = options_of("bench")
            yield node
