"""The floor and the aim of each row of the benchmarks. A release must reach the floors; tuning goes toward the aims."""

import argparse
from collections.abc import Iterable
from typing import NamedTuple

MISSED = "NO"


class Goal(NamedTuple):
    floor: float | None  # None: the row is only reported
    aim: float
    less_is_better: bool = False
    unit: str = ""

    def cells(self, value: float) -> tuple[str, str, str]:
        """The table's columns "floor", "aim" and "reached" for a measured value."""
        sign = "<=" if self.less_is_better else ">="
        floor = "" if self.floor is None else f"{sign} {self.floor:g}{self.unit}"
        return floor, f"{sign} {self.aim:g}{self.unit}", self._reached(value)

    def _reached(self, value: float) -> str:
        if self._holds(value, self.aim):
            return "aim"
        if self.floor is None:
            return ""
        return "floor" if self._holds(value, self.floor) else MISSED

    def _holds(self, value: float, bound: float) -> bool:
        return value <= bound if self.less_is_better else value >= bound


GOALS = {
    "P1": Goal(0.5, 0.65),
    "P2": Goal(0.6, 0.9),
    "P2 lib": Goal(0.5, 0.85),
    "P2 new": Goal(1.4, 1.85),
    "P3": Goal(1.2, 1, True),
    "P3 peer": Goal(1.1, 0.85, True),
    "P4": Goal(None, 0.9),
    "P4 lib": Goal(0.9, 1.2),
    "P4 log": Goal(0.75, 1),
    "P5": Goal(0.8, 1.5),
    "P6 killed": Goal(0.5, 0.15, True, " s"),
    "P6 silent": Goal(1.5, 0.75, True, " s"),
    "P7 idle": Goal(14, 8, True, " MB"),
    "P7 load": Goal(64, 48, True, " MB"),
    "P8": Goal(1, 0.1, True, " s"),
    "P9": Goal(1.2, 1.05, True),
    "P9 new": Goal(1.2, 1.05, True),
    "P9 lone": Goal(1.2, 1.05, True),
    "P10": Goal(0.8, 1),
    "P10 req": Goal(0.4, 0.8),
    "P11": Goal(0.5, 0.9),
    "P11 small": Goal(None, 0.9),
    "P12": Goal(2, 1, True),
    "P13 P1": Goal(0.6, 0.9),
    "P13 P4": Goal(0.6, 0.9),
    "P14 publish": Goal(0.5, 2),
    "P14 consume": Goal(0.5, 2),
    "P14 keys": Goal(0.5, 2),
    "P14 aio pub": Goal(0.5, 2),
    "P14 aio con": Goal(0.5, 2),
    "P15": Goal(1.5, 1.05, True),
    "P15 group": Goal(None, 1.05, True),
    "P15 replicas": Goal(None, 1.05, True),
    "P15 os": Goal(None, 1.05, True),
    "P16": Goal(0.4, 0.8),
    "P16 replicas": Goal(None, 0.8),
    "P17 in": Goal(1.1, 2),
    "P17 out": Goal(1, 2),
    "P17 mixed": Goal(0.6, 0.9),
    "P19 1": Goal(1.8, 2.6),
    "P19 20": Goal(15, 39),
    "P19 memory": Goal(1.5, 1, True),
    "P19 out": Goal(12, 20),
    "P19 latency": Goal(4, 3, True),
    "P19 early": Goal(2, 0.5, True),
    "P20": Goal(20, 12, True, " MB"),
    "P21 get": Goal(2, 1.2, True),
    "P21 batched": Goal(2, 1.2, True),
    "P21 index": Goal(64, 32, True, " B"),
    "P22 key": Goal(2, 10),
    "P22 hour": Goal(20, 100),
    "W1": Goal(0.1, 0.3),
    "W2": Goal(0.3, 0.6),
    "W3 json": Goal(0.2, 0.5),
    "W3 csv": Goal(0.2, 0.5),
    "Z1": Goal(0.6, 1),
    "Z2": Goal(1.2, 1, True),
    "Z3": Goal(0.6, 0.9),
    "Z4": Goal(0.5, 0.9),
    "Z5": Goal(2, 1.2, True),
    "Z6": Goal(5_000, 1_000, True, " µs"),
}


def add_check_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--check", action="store_true", help="exit with 1 if a figure misses its floor")


def end_if_missed(names: list[str], checks: bool) -> None:
    if names and checks:
        raise SystemExit(f"These miss their floors: {', '.join(names)}")


def report_goals(figures: Iterable[tuple[str, str, float]], checks: bool) -> None:
    """Takes each figure's row, its work in words, and its value."""
    missed = []
    for name, work, value in figures:
        floor, aim, reached = GOALS[name].cells(value)
        print(f"{name}: {work}: {value:.2f} (floor {floor}, aim {aim}); reached: {reached}")
        missed += [name] if reached == MISSED else []
    end_if_missed(missed, checks)
