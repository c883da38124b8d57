"""The admin requests about links to other meshes, Kafka and MQTT. AdminOperations inherits them."""

from collections.abc import Iterable, Mapping
from typing import Literal

from .._arguments import check_choice, check_int, check_seconds, check_text, wrong_type
from .._filters import KeyFilters, check_key_filters
from .._net.keys import KeyPath, load_keys
from .._runtime.logs import log
from .._wire.fields import Fields
from ..descriptions import Link, LinkInfo, LinkStall, LinkTopic
from ..errors import ProtocolError, UnknownLinkError
from .base import AdminBase
from .link_remote import complete_remotes, read_certificates, read_invitation, read_password, scheme_of, split_proxy

Names = str | Iterable[str]


class LinkOperations(AdminBase):
    async def create_link(
        self,
        link: str,
        remote: Names = (),
        *,
        push: Names = (),
        pull: Names = (),
        keys: KeyFilters | None = None,
        as_: str | None = None,
        rate: int = 0,
        priority: int = 0,
        topic_priorities: Mapping[str, int] | None = None,
        keep_until_sent: bool = False,
        from_end: bool = False,
        from_ms: int | None = None,
        keep_alive: float | None = None,
        every: float | None = None,
        compression: Literal["zstd", "lz4", "none"] = "zstd",
        paused: bool = False,
        remote_mesh_key: KeyPath | None = None,
        remote_identity: KeyPath | None = None,
        replace: bool = False,
        invitation: KeyPath | None = None,
        user: str | None = None,
        remote_user: str | None = None,
        remote_password_file: KeyPath | None = None,
        remote_ca: KeyPath | None = None,
        remote_cert: KeyPath | None = None,
        remote_key: KeyPath | None = None,
        remote_profile: Literal["aws-iot", "azure-iot", "event-hubs"] | None = None,
        remote_client_id: str | None = None,
        remote_mechanism: Literal["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] | None = None,
        mqtt_version: Literal["3.1.1", "5"] | None = None,
        message_rate: int = 0,
        dead_letter: str | None = None,
        proxy: str | None = None,
        proxy_user: str | None = None,
        proxy_password_file: KeyPath | None = None,
    ) -> Link:
        """Stores a link, with the options of `sedge link create`. Repeating the call changes nothing.

        `remote` is "host:port", `push` and `pull` are names or patterns, each one or a list. `rate` is in bytes per
        second. `remote_mesh_key` and `remote_identity` are the paths of key files for the far mesh. With `from_end`
        the link copies only what is written from now on, and with `from_ms` from that Unix time on. With
        `keys`, which are filters as for a Consumer, it copies only the records that match. An idle link tests its
        line every `keep_alive` seconds. With `every`, the link gathers records for so many seconds.

        For another system `remote` begins with kafka://, kafkas://, mqtt:// or mqtts://, and for MQTT `pull` has topic
        filters. `remote_ca`, `remote_cert` and `remote_key` are the paths of files in PEM. `proxy` is
        "http://host:port". With `invitation`, the path of a file of `sedge invite create`, the link enrols at that hub
        as `user`, and needs neither `remote` nor key files.
        """
        if (invitation is None) != (user is None):
            raise ValueError("give both invitation= and user=, or neither; remote_user= is for Kafka and MQTT")
        if invitation is not None and (remote_mesh_key, remote_identity, remote_user) != (None, None, None):
            raise ValueError("invitation= takes the place of remote_mesh_key=, remote_identity= and remote_user=")
        invited = None if invitation is None else read_invitation(invitation)
        remotes = complete_remotes(_encode_names("remote", remote) or (invited.remotes if invited else []))
        if not remotes:
            raise ValueError("give remote=, or invitation=")
        endpoint, url_user, url_password = (None, "", "") if proxy is None else split_proxy(proxy)
        options = _encode_options(
            user=("user", user) if invited else ("remote_user", remote_user),
            client_id=("remote_client_id", remote_client_id),
            mechanism=("remote_mechanism", remote_mechanism),
            mqtt_version=("mqtt_version", mqtt_version),
            profile=("remote_profile", remote_profile),
            dead_letter=("dead_letter", dead_letter),
            proxy=("proxy", endpoint),
            proxy_user=("proxy_user", url_user or proxy_user),
        )
        if check_int("message_rate", message_rate, highest=2**32 - 1):
            options["message_rate"] = message_rate
        credentials = read_certificates(remote_ca, remote_cert, remote_key)
        if remote_password_file is not None:
            credentials["password"] = read_password("remote_password_file", remote_password_file)
        if proxy_password_file is not None:
            credentials["proxy_password"] = read_password("proxy_password_file", proxy_password_file)
        elif url_password:
            credentials["proxy_password"] = url_password

        check_choice("compression", compression, ("zstd", "lz4", "none"))
        definition: dict[str, object] = {
            "name": check_text("link", link),
            "remotes": remotes,
            "push": _encode_names("push", push),
            "pull": _encode_names("pull", pull),
            "as": "" if as_ is None else check_text("as_", as_),
            "rate": check_int("rate", rate),
            "priority": check_int("priority", priority),
            "topic_priorities": _encode_priorities({} if topic_priorities is None else topic_priorities),
            "keep_until_sent": keep_until_sent,
            "compression": compression,
            "paused": paused,
        }
        if keys is not None:
            definition["keys"] = check_key_filters(keys)
        if from_end:
            definition["from_end"] = True
        if from_ms is not None:
            definition["from_ms"] = max(check_int("from_ms", from_ms), 1)
        if every:
            definition["every_ms"] = max(round(check_seconds("every", every) * 1000), 1)
        if keep_alive is not None:
            definition["keep_alive_ms"] = max(round(check_seconds("keep_alive", keep_alive) * 1000), 1)
        if options:
            definition["remote"] = options
        if invited:
            definition["remote_mesh_key"], credentials["invitation_key"] = invited.mesh_key, invited.secret_key
        fields: dict[str, object] = {"link": definition, "replace": replace}
        if credentials:
            fields["credentials"] = credentials
        if (remote_mesh_key is None) != (remote_identity is None):
            raise ValueError("give both remote_mesh_key= and remote_identity=, or neither")
        if far := load_keys(remote_mesh_key, remote_identity):
            definition.update(remote_mesh_key=far.mesh_key.decode(), public_key=far.public_key.decode())
            fields["secret_key"] = far.secret_key.decode()
        is_extended = keys is not None or options or credentials or scheme_of(remotes[0])
        response = await self._call("create_extended_link" if is_extended else "create_link", fields)
        if warning := response.optional("warning", str):
            log.warning("link %r: %s", link, warning)
        return _decode_link(response.child("link"))

    async def alter_link(
        self, link: str, *, paused: bool | None = None, rate: int | None = None, priority: int | None = None
    ) -> Link:
        """Changes what is given; `paused` pauses and resumes the link. A rate of 0 removes the limit."""
        fields: dict[str, object] = {"link": check_text("link", link), "paused": paused}
        for name, value in (("rate", rate), ("priority", priority)):
            if value is not None:
                fields[name] = check_int(name, value)
        return _decode_link((await self._call("alter_link", fields)).child("link"))

    async def delete_link(self, link: str) -> None:
        await self._delete("delete_link", {"link": check_text("link", link)}, UnknownLinkError)

    async def list_links(self) -> list[LinkInfo]:
        """By name, and without their topics."""
        return [_decode_info(each) for each in (await self._call("list_links", {})).children("links")]

    async def describe_link(self, link: str) -> LinkInfo:
        if not check_text("link", link):
            raise ValueError("link must not be empty")
        found = (await self._call("list_links", {"link": link})).children("links")
        if not found:
            raise ProtocolError("the node's response lacks the link")
        return _decode_info(found[0])


def _encode_names(argument: str, names: Names) -> list[str]:
    if isinstance(names, str):
        return [name.strip() for name in names.split(",")]
    if isinstance(names, bytes) or not isinstance(names, Iterable):
        raise wrong_type(argument, "a str or a list of them", names)
    return [check_text(argument, name) for name in names]


def _encode_options(**options: tuple[str, str | None]) -> dict[str, object]:
    """By each field's name on the wire: the argument's name and its value."""
    for argument, value in options.values():
        if value is not None and not check_text(argument, value):
            raise ValueError(f"{argument} must not be empty")
    return {name: value for name, (_, value) in options.items() if value is not None}


def _encode_priorities(priorities: Mapping[str, int]) -> list[dict[str, object]]:
    if not isinstance(priorities, Mapping):
        raise wrong_type("topic_priorities", "a dict from patterns to priorities", priorities)
    return [
        {"pattern": check_text("a pattern", pattern), "priority": check_int("a priority", priority)}
        for pattern, priority in priorities.items()
    ]


def _decode_link(fields: Fields) -> Link:
    priorities = fields.children("topic_priorities")
    remote = Fields(fields.get("remote", dict, {}))
    return Link(
        name=fields.get("name", str),
        remotes=fields.texts("remotes"),
        push=fields.texts("push"),
        pull=fields.texts("pull"),
        as_=fields.optional("as", str),
        rate=fields.get("rate", int, 0),
        priority=fields.get("priority", int, 0),
        topic_priorities={each.get("pattern", str): each.get("priority", int) for each in priorities},
        keep_until_sent=fields.get("keep_until_sent", bool, False),
        compression=fields.get("compression", str, "zstd"),
        paused=fields.get("paused", bool, False),
        remote_mesh_key=fields.optional("remote_mesh_key", str),
        public_key=fields.optional("public_key", str),
        keys=fields.texts("keys"),
        remote_user=remote.optional("user", str),
        remote_client_id=remote.optional("client_id", str),
        remote_mechanism=remote.optional("mechanism", str),
        remote_profile=remote.optional("profile", str),
        mqtt_version=remote.optional("mqtt_version", str),
        message_rate=remote.get("message_rate", int, 0),
        dead_letter=remote.optional("dead_letter", str),
        proxy=remote.optional("proxy", str),
        proxy_user=remote.optional("proxy_user", str),
        keep_alive=fields.get("keep_alive_ms", int, 0) / 1000 or None,
        every=fields.get("every_ms", int, 0) / 1000 or None,
    )


def _decode_stall(parent: Fields) -> LinkStall | None:
    if parent.optional("stall", dict) is None:
        return None
    stall = parent.child("stall")
    return LinkStall(stall.get("reason", str), stall.get("message", str), stall.get("since_ms", int))


def _decode_gaps(parent: Fields) -> int:
    return parent.child("gaps").get("records", int) if parent.optional("gaps", dict) else 0


def _decode_topic(fields: Fields) -> LinkTopic:
    return LinkTopic(
        topic=fields.get("topic", str),
        target=fields.get("target", str),
        direction="pull" if fields.get("pull", bool, False) else "push",
        lag_records=fields.get("lag_records", int),
        lag_bytes=fields.get("lag_bytes", int),
        gap_records=_decode_gaps(fields),
        stall=_decode_stall(fields),
        sent={each.get("partition", int): each.get("sent", int) for each in fields.children("partitions")},
    )


def _decode_info(fields: Fields) -> LinkInfo:
    link, status = _decode_link(fields.child("link")), fields.child("status")
    return LinkInfo(
        link=link,
        node=fields.get("node", str),
        state=status.get("state", str),
        stall=_decode_stall(status),
        remote_mesh=status.optional("remote_mesh", str),
        last_contact_ms=status.optional("last_contact_ms", int),
        lag_records=status.get("lag_records", int),
        lag_bytes=status.get("lag_bytes", int),
        rate=status.get("rate", int),
        catch_up_ms=status.optional("catch_up_ms", int),
        copied_records=status.get("copied_records", int),
        copied_bytes=status.get("copied_bytes", int),
        gap_records=_decode_gaps(status),
        topics=tuple(map(_decode_topic, status.children("topics"))),
        delivery=status.optional("delivery", str) if any(map(scheme_of, link.remotes)) else "exactly once",
        dead_letters=status.get("dead_letters", int, 0),
        wire_bytes=status.get("wire_bytes", int, 0),
        monthly_wire_bytes=status.get("monthly_wire_bytes", int, 0),
    )
