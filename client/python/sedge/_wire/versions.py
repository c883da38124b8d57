"""Chooses the protocol version of a request: version 2 exactly if it needs it."""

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
_APIS_OF_VERSION_2 |= {"get_key", "create_link", "create_extended_link", "alter_link", "delete_link", "list_links"}
_APIS_OF_VERSION_2 |= {"create_invitation", "delete_invitation", "list_invitations", "enrol"}
_OFFSET_ROW_WITHOUT_METADATA = 4


def lowest_version(api: str, fields: Mapping[str, Any], body: bytes = b"") -> int:
    if "filter" in fields:
        return 2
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
