"""The program behind scripts/interop: Kafka's ecosystem against three nodes that are killed in turn."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OUTPUT = ROOT / "build/interop"
