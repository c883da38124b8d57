"""The figures of all rounds, and their table."""

import statistics
from collections.abc import Iterator
from dataclasses import dataclass, field

HEADS = {"sedge": "Sedge", "kafka-fsync": "Kafka, fsync", "kafka": "Kafka"}
PEERS = ("kafka-fsync", "kafka")


@dataclass
class Row:
    unit: str
    rounds: dict[str, list[float]] = field(default_factory=dict)  # of each system

    def medians(self) -> dict[str, float]:
        return {system: statistics.median(values) for system, values in self.rounds.items()}

    def show(self, value: float) -> str:
        return f"{value:,.{2 if self.unit == ' s' else 0}f}{self.unit}"

    def ratio(self, peer: str) -> str:
        medians = self.medians()
        if "sedge" not in medians or peer not in medians:
            return "-"
        return f"{medians['sedge'] / medians[peer]:.2f}"


def row_name(work: str, size: int, replicas: int) -> str:
    return f"{work} {size:,} B, {replicas} replica{'s' if replicas > 1 else ''}"


def goals_of(rows: dict[str, Row], sizes: list[int]) -> Iterator[tuple[str, str, float]]:
    """The ratios that have a floor: with one replica, against Kafka's default, and mixed against Sedge's own."""
    for size in sizes:
        produce, consume, mixed = (
            rows.get(row_name(work, size, 1), Row("")).medians() for work in ("produce", "consume", "mixed")
        )
        for name, medians in (("P17 in", produce), ("P17 out", consume)):
            if {"sedge", "kafka"} <= set(medians):
                yield name, f"{size:,} B, beside Kafka", medians["sedge"] / medians["kafka"]
        if mixed:
            yield "P17 mixed", f"{size:,} B, beside records of Kafka's producer", mixed["sedge"] / consume["sedge"]


def print_table(rows: dict[str, Row]) -> None:
    lines = [["", *HEADS.values(), *(f"to {HEADS[peer]}" for peer in PEERS)]]
    for name, row in rows.items():
        medians = row.medians()
        figures = [row.show(medians[system]) if system in medians else "-" for system in HEADS]
        lines.append([name, *figures, *map(row.ratio, PEERS)])
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for first, *cells in lines:
        print(first.ljust(widths[0]), *map(str.rjust, cells, widths[1:], strict=True), sep="  ")
    print(
        "\nSedge and 'Kafka, fsync' (flush.messages=1) sync before they acknowledge; 'Kafka' does not."
        "\nMemory is that of the largest broker. Both columns of Kafka use the same brokers."
    )
