"""Waits whose failure says what is missing."""

from harness import wait_until


def settle(missing, patience_s):
    """Waits until missing() returns nothing, and otherwise fails with what it returns."""
    try:
        wait_until(lambda: not missing(), "", patience_s)
    except AssertionError as failure:
        raise AssertionError(missing() or failure) from None
