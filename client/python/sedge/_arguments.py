"""Checks of the arguments of public methods."""

import math
import re
from collections.abc import Collection

from ._wire import limits
from .errors import InvalidTopicNameError

_NAME = re.compile(r"[a-zA-Z0-9._-]{1,249}")
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")
_NAME_RULE = "1 to 249 characters from a-z A-Z 0-9 . _ -, and neither '.' nor '..'"
_MIN_SECONDS, _MAX_SECONDS = 10**9, 10**10  # the years 2001 to 2286; as milliseconds, early 1970


def wrong_type(name: str, expected: str, value: object) -> TypeError:
    return TypeError(f"{name} must be {expected}, not {type(value).__name__}")


def check_text(name: str, value: object) -> str:
    if not isinstance(value, str):
        raise wrong_type(name, "a str", value)
    return value


def check_topic(topic: object) -> str:
    name = check_text("a topic name", topic)
    if not is_name(name):
        raise InvalidTopicNameError(f"invalid topic name {name[:300]!r}: use {_NAME_RULE}")
    return name


def check_topic_or_pattern(topic: object) -> str:
    pattern = check_text("a topic name", topic)
    if "*" not in pattern:
        return check_topic(pattern)
    if not is_name(pattern.replace("*", "x")):
        raise InvalidTopicNameError(f"invalid pattern {pattern[:300]!r}: use '*' for any text, and {_NAME_RULE}")
    return pattern


def check_free_name(name: str, value: object) -> str:
    text = check_text(name, value)
    if not 1 <= len(text.encode()) <= limits.FREE_NAME_BYTES or _CONTROL.search(text):
        rule = f"1 to {limits.FREE_NAME_BYTES} bytes without control characters"
        raise ValueError(f"{name} must have {rule}, not {text[:300]!r}")
    return text


def check_group(group: object) -> str:
    name = check_text("a group name", group)
    if not is_name(name):
        raise ValueError(f"invalid group name {name[:300]!r}: use {_NAME_RULE}")
    return name


def is_name(name: str) -> bool:
    return _NAME.fullmatch(name) is not None and name not in (".", "..")


def check_int(name: str, value: object, lowest: int = 0, highest: int = 2**63 - 1) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise wrong_type(name, "an int", value)
    if not lowest <= value <= highest:
        bound = f"at least {lowest}" if value < lowest else f"at most {highest}"
        raise ValueError(f"{name} must be {bound}, not {value}")
    return value


def check_seconds(name: str, value: object) -> float:
    """None means no limit, and gives infinity."""
    if value is None:
        return math.inf
    if not isinstance(value, int | float) or isinstance(value, bool):
        raise wrong_type(name, "a number of seconds", value)
    if not value >= 0:
        raise ValueError(f"{name} must be at least 0 seconds, not {value}")
    return value


def looks_like_seconds(time_ms: int) -> bool:
    return _MIN_SECONDS <= time_ms < _MAX_SECONDS


def check_choice(name: str, value: object, choices: Collection[object]) -> None:
    if value not in tuple(choices):
        raise ValueError(f"{name} must be one of {', '.join(map(repr, choices))}, not {value!r}")


def check_callables(**functions: object) -> None:
    for name, function in functions.items():
        if function is not None and not callable(function):
            raise wrong_type(name, "a function", function)
