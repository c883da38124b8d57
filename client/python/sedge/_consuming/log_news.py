"""What fetches show of a partition's log besides its records. Only a watch gets these."""

from typing import NamedTuple


class LogBounds(NamedTuple):
    """As of one response."""

    partition: int
    position: int
    """The reader's, behind the records of that response."""
    start: int
    stable_end: int
    end: int
    tombstone_horizon: int


class Loss(NamedTuple):
    """The record at the reader's position, or the one before it, is damaged or lost."""

    partition: int
    is_ahead: bool


LogNews = LogBounds | Loss
