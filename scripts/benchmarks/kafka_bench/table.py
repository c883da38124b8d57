"""The figures of all rounds, and their table."""

import statistics
from dataclasses import dataclass, field

HEADS = {"sedge": "Sedge", "kafka-fsync": "Kafka, fsync", "kafka": "Kafka"}
# For Sedge's producer rate against each column: the floor and the aim.
GOALS = {"kafka-fsync": (1.5, 5.0), "kafka": (None, 2.0)}


@dataclass
class Row:
    unit: str
    has_goals: bool = False
    rounds: dict[str, list[float]] = field(default_factory=dict)  # of each system

    def medians(self) -> dict[str, float]:
        return {system: statistics.median(values) for system, values in self.rounds.items()}

    def show(self, value: float) -> str:
        return f"{value:,.{2 if self.unit == ' s' else 0}f}{self.unit}"

    def ratio(self, peer: str) -> str:
        medians = self.medians()
        if "sedge" not in medians or peer not in medians:
            return "-"
        ratio, (floor, aim) = medians["sedge"] / medians[peer], GOALS[peer]
        verdict = " BELOW THE FLOOR" if floor and ratio < floor else " (aim)" if ratio >= aim else ""
        return f"{ratio:.2f}{verdict if self.has_goals else ''}"


def print_table(rows: dict[str, Row]) -> None:
    lines = [["", *HEADS.values(), *(f"to {HEADS[peer]}" for peer in GOALS)]]
    for name, row in rows.items():
        medians = row.medians()
        figures = [row.show(medians[system]) if system in medians else "-" for system in HEADS]
        lines.append([name, *figures, *map(row.ratio, GOALS)])
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for first, *cells in lines:
        print(first.ljust(widths[0]), *map(str.rjust, cells, widths[1:]), sep="  ")
    print(
        "\nSedge and 'Kafka, fsync' (flush.messages=1) sync before they acknowledge; 'Kafka' does not."
        "\nProducing has the floor 1.5 and the aim 5 against 'Kafka, fsync', and the aim 2 against 'Kafka'."
        "\nMemory is that of the largest broker. Both columns of Kafka use the same brokers."
    )
