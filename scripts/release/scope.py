"""Which files a part does not run, so that their change keeps its result. A file that is not named here counts."""

from .parts import fuzz_targets

_NEVER_RUN = ("*.md", "docs", "scripts/release", "tests/release", "scripts/linting", ".ci", "*/make_corpus.cc")
_BENCHMARKS = ("scripts/bench*",)
_IN_PROCESS_TESTS = ("tests/sim", "tests/unit", "tests/fuzz", "tests/contract")
_TESTS_OF_PROGRAMS = (
    *(f"tests/{name}" for name in "arm cluster compat examples install interop kafka package python*".split()),
    *("scripts/test*", "scripts/soak*", "scripts/interop", "client/examples", "client/python"),
)
# Of node/io, the simulators include the journal's interface and link nothing.
_SHELL = ("node/io/*.cc", "node/io/zmq", "node/node.*")
_NOT_SIMULATED = (*_TESTS_OF_PROGRAMS, *_BENCHMARKS, *_SHELL, "tests/unit", "tests/fuzz")
_NOT_IN_LINK_WORLD = (*_NOT_SIMULATED, "node/gateway/http_api", "node/gateway/zmq_plain")
# The other simulators share the links' world, but not its scenarios.
_LINK_SCENARIOS = "tests/sim/link/*_run.*"
# Only a part that runs the whole of scripts/test starts these, and no other test imports them.
_MESH_TESTS = "tests/cluster/meshes/test_*.py"
_ONLY_RUN_BY = {"sim.invitations": "tests/sim/invitations"}

_UNUSED: dict[str, tuple[str, ...]] = {
    "sim": (*_NOT_IN_LINK_WORLD, "client", "tests/sim/mqtt", _LINK_SCENARIOS),
    "sim.links": (*_NOT_IN_LINK_WORLD, "client", "tests/sim/mqtt"),
    "sim.node": (*_NOT_SIMULATED, "client", "node/gateway", "tests/sim/mqtt", _LINK_SCENARIOS),
    "sim.mesh": (*_NOT_SIMULATED, "client", "node/gateway", "tests/sim/mqtt", _LINK_SCENARIOS),
    "sim.mqtt": (*_NOT_IN_LINK_WORLD, _LINK_SCENARIOS),
    "sim.ship": (*_NOT_SIMULATED, "node/gateway", "tests/sim/mqtt", _LINK_SCENARIOS),
    "fuzz": (*_TESTS_OF_PROGRAMS, *_BENCHMARKS),
    "upgrades": ("tests/fuzz",),
    "bench": _IN_PROCESS_TESTS,
    **dict.fromkeys(("soak", "interop", "franz_go", "languages"), (*_IN_PROCESS_TESTS, *_BENCHMARKS)),
}


def _other_fuzzers(own: list[str]) -> list[str]:
    others = (name for name in fuzz_targets() if name not in own)
    return [path for name in others for path in (f"tests/fuzz/{name}_fuzz.cc", f"tests/fuzz/corpus/{name}")]


def unused_by(part: str) -> tuple[str, ...]:
    """As git's pathspecs."""
    group, _, name = part.partition(".")
    unused = (*_NEVER_RUN, *_UNUSED.get(part, _UNUSED.get(group, ())))
    if part != "debian_13":
        unused += (_MESH_TESTS,)
    if group == "sim":
        unused += tuple(path for owner, path in _ONLY_RUN_BY.items() if owner != part)
    return (*unused, *_other_fuzzers(name.split("+"))) if group == "fuzz" else unused
