"""Where a client connects and with which keys: from its arguments, or from the variables of the `sedge` command."""

import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ..errors import KeyFileError
from .addresses import DEFAULT_PORT, parse_nodes
from .keys import KeyPath, Keys, load_keys

Nodes = str | Iterable[str] | None


@dataclass(frozen=True)
class Target:
    """Also serves as `nodes`, so that several clients can share key files that are pipes."""

    endpoints: list[str]
    keys: Keys | None

    def __iter__(self) -> Iterator[str]:
        return iter(self.endpoints)


def find_target(nodes: Nodes, mesh_key: KeyPath | None, identity: KeyPath | None) -> Target:
    """With an address no variable counts, because the keys in the environment may be those of another mesh."""
    if isinstance(nodes, Target):
        return nodes
    if nodes is not None:
        return Target(parse_nodes(nodes), load_keys(mesh_key, identity))
    try:
        endpoints = parse_nodes(_variable("SEDGE_NODES") or f"127.0.0.1:{DEFAULT_PORT}")
    except ValueError as error:
        raise ValueError(f"SEDGE_NODES: {error}") from None
    mesh_key = _variable("SEDGE_MESH_KEY") if mesh_key is None else mesh_key
    identity = _variable("SEDGE_IDENTITY") if identity is None else identity
    try:
        return Target(endpoints, load_keys(mesh_key, identity))
    except (KeyFileError, ValueError) as error:
        kind = KeyFileError if isinstance(error, KeyFileError) else ValueError
        raise kind(f"mesh_key= and identity= default to SEDGE_MESH_KEY and SEDGE_IDENTITY: {error}") from None


def _variable(name: str) -> str | None:
    return os.environ.get(name, "").removesuffix("\r") or None  # a file of variables may come from Windows
