"""What a release must pass beyond CI. Each part is one command, run in the top folder."""

from collections.abc import Iterator
from pathlib import Path

from interop.arguments import scenarios

ROOT = Path(__file__).resolve().parents[2]
Parts = dict[str, list[str]]

SIMULATORS = {
    "node": "sedge-sim --seeds 100000",
    "mesh": "sedge-mesh-sim --seeds 10000",
    "links": "sedge-link-sim --seeds 10000",
    "settings": "sedge-settings-sim --seeds 10000",
    "growth": "sedge-growth-sim --seeds 10000",
    "defaults": "sedge-defaults-sim --seeds 10000",
    "far": "sedge-far-sim --seeds 20000",
    "invitations": "sedge-invitations-sim --seeds 10000",
    "mqtt": "sedge-mqtt-sim --seeds 10000",
    "kafka": "sedge-kafka-sim --seeds 10000",
    "ship": "sedge-ship-sim --seeds 10000",
}
SOAKS = (
    "killed stopped cut muted restarted upgraded secured refilled grown scaled distant churned compacted semantics "
    "shipped enrolled fleet crowded"
).split()
SITE_SEEDS = (1, 2, 3)
FUZZ_SECONDS = 600
FUZZERS_AT_ONCE = 2  # as scripts/fuzz runs them


def fuzz_targets() -> list[str]:
    return sorted(path.name.removesuffix("_fuzz.cc") for path in (ROOT / "tests/fuzz").glob("*_fuzz.cc"))


def _fuzzing() -> Iterator[tuple[str, str]]:
    targets = fuzz_targets()
    for first in range(0, len(targets), FUZZERS_AT_ONCE):
        together = targets[first : first + FUZZERS_AT_ONCE]
        yield f"fuzz.{'+'.join(together)}", f"scripts/fuzz {FUZZ_SECONDS} {' '.join(together)}"


def all_parts() -> Parts:
    """By name, in the order of a run: those first that most often find something."""
    commands = {
        **{f"sim.{name}": f"scripts/simulate {words}" for name, words in SIMULATORS.items()},
        **{f"soak.site{seed}": f"scripts/soak site --seed {seed} --seconds 900" for seed in SITE_SEEDS},
        **{f"soak.{work}": f"scripts/soak {work}" for work in SOAKS},
        "soak.keys": "scripts/soak killed restarted scaled --keys",
        "soak.links": "scripts/soak_links",
        "lint": "scripts/lint",
        "long": "scripts/test --long",
        "upgrades": r"scripts/test ^compat\.",
        **{f"interop.{name}": f"scripts/interop {name}" for name in scenarios()},
        "asan": "scripts/test --asan",
        "tsan": "scripts/test --tsan",
        "packages": "scripts/test_packages",
        "franz_go": "scripts/test_kafka",
        "languages": "scripts/test_languages",
        "debian_14": "scripts/in_debian_14 scripts/test",
        **{f"arm.{name}": f"scripts/test_arm {name}" for name in ("arm64", "armhf")},
        **dict(_fuzzing()),
        "bench.limits": "scripts/bench --rounds 3 --check",
        "bench.peers": "scripts/bench_peers --check",
        "bench.kafka": "scripts/bench_kafka_tools --check",
        "bench.mqtt": "scripts/bench_mqtt --check",
        "bench.text": "scripts/bench_text --check",
        "bench.features": "scripts/bench_features --check",
        "bench.zmq": "scripts/bench_zmq --check",
    }
    return {name: command.split() for name, command in commands.items()}
