"""Compares a job's output with the known answer."""

from collections import Counter
from collections.abc import Hashable, Iterable


def check_same(found: Iterable[Hashable], expected: Iterable[Hashable]) -> None:
    """Each item must be there as often as expected, in any order."""
    balance = Counter(found)
    balance.subtract(expected)
    missing, surplus = -balance, +balance
    assert not missing and not surplus, (
        f"{missing.total()} results are missing, such as {list(missing)[:3]}; "
        f"{surplus.total()} are wrong or doubled, such as {list(surplus)[:3]}"
    )
