"""Checks of the filters by key and by time, which the nodes apply: schema/protocol/keys.md."""

from collections.abc import Iterable, Mapping

from ._arguments import check_int, check_text, looks_like_seconds, wrong_type
from ._runtime.logs import log
from ._wire import limits

KeyFilters = str | bytes | Iterable[str | bytes]
"""One key filter, or several."""

RecordFilter = Mapping[str, object]
"""The field `filter` of a request. Empty if every record passes."""


def check_key_filter(key_filter: object) -> str:
    if isinstance(key_filter, bytes):
        try:
            key_filter = key_filter.decode()
        except UnicodeDecodeError:
            raise ValueError(f"a key filter must be UTF-8, not {key_filter[:300]!r}") from None
    text = check_text("a key filter", key_filter)
    if not text:
        raise ValueError("a key filter must not be empty; '#' matches every key")
    if len(text.encode()) > limits.KEY_FILTER_BYTES:
        raise ValueError(f"the key filter {text[:300]!r} has more than {limits.KEY_FILTER_BYTES} bytes")
    levels = text.split("/")
    if any(len(level) > 1 and ("+" in level or "#" in level) for level in levels):
        raise ValueError(f"invalid key filter {text[:300]!r}: '+' and '#' must each be a whole level")
    if "#" in levels[:-1]:
        raise ValueError(f"invalid key filter {text[:300]!r}: '#' must be the last level")
    return text


def check_key_filters(keys: KeyFilters) -> list[str]:
    if not isinstance(keys, Iterable):
        raise wrong_type("keys", "a key filter or a list of them", keys)
    filters = list(dict.fromkeys(map(check_key_filter, [keys] if isinstance(keys, str | bytes) else keys)))
    if not filters:  # the node would take it for no filter, and send everything
        raise ValueError("keys must not be empty; None stands for all records")
    if len(filters) > limits.KEY_FILTERS:
        hint = "'+' and '#' match many keys at once"
        raise ValueError(f"keys can have {limits.KEY_FILTERS} filters, not {len(filters)}; {hint}")
    return filters


def check_record_filter(keys: KeyFilters | None, from_ms: int | None = None, to_ms: int | None = None) -> RecordFilter:
    fields: dict[str, object] = {} if keys is None else {"keys": check_key_filters(keys)}
    for name, time_ms in (("from_ms", from_ms), ("to_ms", to_ms)):
        if time_ms is not None:
            fields[name] = check_int(name, time_ms)
            if looks_like_seconds(time_ms):
                log.warning("%s=%d looks like seconds, and is a time in 1970; multiply it by 1000", name, time_ms)
    if from_ms is not None and to_ms is not None and to_ms < from_ms:
        raise ValueError(f"the time range ends before it begins: from_ms={from_ms}, to_ms={to_ms}")
    return fields
