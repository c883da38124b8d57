"""Real processes for the stories in tests/cluster: nodes, the command line, a client of its own, a disk that loses power."""

from .client import Client, RequestFailed
from .cut_disk import CutDisk
from .following import AnyNode, FollowingLoad, FollowingReader, check_log
from .keys import Keys
from .load import Load, check_nothing_lost
from .mesh import Mesh
from .net import Net, network_missing
from .node import Node, Nodes, wait_until
from .powerfs import PowerFs, powerfs_missing
from .relay import Relay
from .sedge import Sedge
from .small_disk import SmallDisk

__all__ = ["AnyNode", "Client", "CutDisk", "FollowingLoad", "FollowingReader", "Keys", "Load", "Mesh", "Net", "Node", "Nodes", "PowerFs", "Relay", "RequestFailed",
           "Sedge", "SmallDisk", "check_log", "check_nothing_lost", "network_missing", "powerfs_missing", "wait_until"]
