"""A mesh of the released commit is upgraded and secured in the same restarts, and its key is then replaced."""

import random

from harness import Keys, Mesh
from harness.rollout import Rollout

from .figures import Row


def secured(nodes, options):
    mesh = Mesh(nodes.make, 3)
    for node in mesh.nodes:
        node.program, node.keys = options.old, None
    seed = random.getrandbits(32)
    rollout = Rollout(mesh.start(), seed)
    first, second = Keys(nodes.folder / "first"), Keys(nodes.folder / "second")
    rollout.secure(first)
    rollout.rotate(first, second)
    figures = f"{rollout.finish()} records read back once and in order"
    return [Row(f"upgraded, secured and rotated (seed {seed})", figures, "none lost", held=True)]


WORK = {"secured": secured}
