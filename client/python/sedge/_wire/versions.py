"""Chooses the protocol version of a request.

A node of release 0.1 speaks only version 1, and would ignore newer fields. A request therefore names version 2 exactly
if it needs it.
"""

from collections.abc import Mapping
from typing import Any

from .._arguments import is_name
from .batches import version_of

_APIS_OF_VERSION_2 = {
    "compact",
    "init_transactions",
    "end_transaction",
    "list_transactions",
    "abort_transaction",
    "revoke_user",
}
_APIS_OF_VERSION_2 |= {"create_link", "alter_link", "delete_link", "list_links"}
_OFFSET_ROW_WITHOUT_METADATA = 4


def lowest_version(api: str, fields: Mapping[str, Any], body: bytes = b"") -> int:
    if body:
        return version_of(body)
    needs_version_2 = (
        api in _APIS_OF_VERSION_2
        or "isolation" in fields
        or "instance" in fields
        or ("group" in fields and not is_name(fields["group"]))
        or (api == "group_heartbeat" and any("*" in topic for topic in fields.get("topics", ())))
        or (api == "commit_offsets" and any(len(row) > _OFFSET_ROW_WITHOUT_METADATA for row in fields["offsets"]))
    )
    return 2 if needs_version_2 else 1


def can_fall_back(fields: Mapping[str, object]) -> bool:
    """A mesh with a node of 0.1 has no transactions, so a read in version 1 returns the same records."""
    return "isolation" in fields
