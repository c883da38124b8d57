"""Typed access to the fields of a response, so that a malformed one raises ProtocolError and nothing else."""

from __future__ import annotations

from typing import Any

from ..errors import ProtocolError


def expect[T](value: object, kind: type[T], name: str) -> T:
    if type(value) is not kind or (isinstance(value, int) and value < 0):
        raise ProtocolError(f"the node's response has a missing or invalid {name!r}")
    return value


class Fields:
    def __init__(self, values: object) -> None:
        self._values: dict[str, Any] = expect(values, dict, "map")

    def get[T](self, name: str, kind: type[T], default: T | None = None) -> T:
        """Without a default, the field is required. An int must not be negative."""
        return expect(self._values.get(name, default), kind, name)

    def optional[T](self, name: str, kind: type[T]) -> T | None:
        return None if self._values.get(name) is None else self.get(name, kind)

    def child(self, name: str) -> Fields:
        return Fields(self.get(name, dict))

    def children(self, name: str) -> list[Fields]:
        return [Fields(each) for each in self.get(name, list, [])]

    def texts(self, name: str) -> tuple[str, ...]:
        return tuple(expect(each, str, name) for each in self.get(name, list, []))

    def text_map(self, name: str) -> dict[str, str]:
        return {expect(key, str, name): expect(value, str, name) for key, value in self.get(name, dict, {}).items()}

    def rows(self, name: str, *kinds: type, nullable_from: int | None = None) -> list[list[Any]]:
        """An array of arrays with these element types. Later protocol versions may append elements."""
        rows = []
        for each in self.get(name, list, []):
            row = (expect(each, list, name) + [None] * len(kinds))[: len(kinds)]
            for column, (value, kind) in enumerate(zip(row, kinds, strict=True)):
                if value is not None or nullable_from is None or column < nullable_from:
                    expect(value, kind, name)
            rows.append(row)
        return rows
