"""Chooses the protocol version of a request.

A node of release 0.1 speaks only version 1, and would ignore newer fields. A request therefore names version 2 exactly
if it needs it.
"""

from collections.abc import Mapping
from typing import Any

from .._arguments import is_name
from ..errors import SedgeError, UnknownApiError, UnsupportedVersionError
from .batches import version_of
from .messages import restate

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
# An older node would skip a condition or a key, and do more than it was asked to. It rejects these names instead.
_FEATURES_OF_RELEASE_0_3 = {
    "get_key": "looking up a key",
    "produce_if": "a write with a condition",
    "add_key_permission": "a permission with a key",
    "remove_key_permission": "a permission with a key",
    "create_extended_link": "a link with keys, a proxy or an invitation, or to Kafka or MQTT,",
    "create_invitation": "an invitation",
    "delete_invitation": "an invitation",
    "list_invitations": "an invitation",
    "enrol": "an invitation",
}
_OFFSET_ROW_WITHOUT_METADATA = 4


def _feature_of_release_0_3(api: str, fields: Mapping[str, object]) -> str | None:
    return "a filter by key or time" if "filter" in fields else _FEATURES_OF_RELEASE_0_3.get(api)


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


def can_fall_back(fields: Mapping[str, object]) -> bool:
    """A mesh with a node of 0.1 has no transactions, so a read in version 1 returns the same records."""
    return "isolation" in fields and "filter" not in fields


def explain_old_node(api: str, fields: Mapping[str, object], error: SedgeError) -> SedgeError:
    """Says what to do if the error means that a node is too old for the request. Returns any other as it is."""
    feature = _feature_of_release_0_3(api, fields)
    if feature and isinstance(error, UnknownApiError | UnsupportedVersionError):
        return restate(error, f"{feature} needs release 0.3 or later on all nodes: {error}")
    return error
