"""What a dead letter says about its failure. libsedge and `sedge consume --exec` write the same headers."""

from ..records import Record

_MAX_ERROR_BYTES = 1024


def describe_failure(error: Exception) -> str:
    try:
        text = f"{type(error).__name__}: {error}".removesuffix(": ")
    except Exception:  # its __str__ is the application's code too
        text = type(error).__name__
    return text.encode(errors="backslashreplace")[:_MAX_ERROR_BYTES].decode(errors="ignore")


def dead_letter_headers(record: Record, group: str, attempts: int, error: Exception) -> list[tuple[str, bytes | None]]:
    added = {
        "dead-letter.error": describe_failure(error),
        "dead-letter.topic": record.topic,
        "dead-letter.partition": record.partition,
        "dead-letter.offset": record.offset,
        "dead-letter.group": group,
        "dead-letter.attempts": attempts,
    }
    kept = [header for header in record.headers if header[0] not in added]
    return [*kept, *((name, str(value).encode()) for name, value in added.items())]
