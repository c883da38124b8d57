"""The connection of an admin client."""

from collections.abc import Mapping

from .._arguments import check_int, check_topic
from .._net.keys import KeyPath
from .._net.router import Attempts
from .._net.target import Nodes
from .._runtime.client import DEFAULT_TIMEOUT_S, Client
from .._runtime.io_thread import NoBackgroundWork
from .._wire.fields import Fields
from ..descriptions import TopicInfo
from ..errors import SedgeError
from ..records import TopicPartition
from .decoding import decode_topic


class AdminBase(Client):
    def __init__(
        self,
        nodes: Nodes = None,
        *,
        mesh_key: KeyPath | None = None,
        identity: KeyPath | None = None,
        timeout: float = DEFAULT_TIMEOUT_S,
    ) -> None:
        """Returns at once; the first call connects.

        Args:
            nodes: "host:port", several separated by commas, or a list. One reachable node is enough. Without it,
                the client reads SEDGE_NODES (or uses 127.0.0.1:7701), SEDGE_MESH_KEY and SEDGE_IDENTITY.
            mesh_key: The path of the mesh's public key file.
            identity: The path of the user's secret key file.
            timeout: The seconds for which each request is retried.
        """
        super().__init__("admin client", nodes, mesh_key, identity, timeout)
        self._router = self._new_router(direct=False)
        self._start_io(NoBackgroundWork())

    async def _call(self, api: str, fields: Mapping[str, object], attempts: Attempts | None = None) -> Fields:
        return (await self._run(self._router.call(api, fields, attempts=attempts))).fields

    async def _describe(self, topic: str, expects_topic: bool) -> TopicInfo:
        response = await self._run(self._router.call("describe_topic", {"topic": topic}, expects_topic=expects_topic))
        return decode_topic(response.fields.child("topic"))

    async def _choose_partitions(self, topic: str, partition: int | None) -> list[TopicPartition]:
        """That one, or else all."""
        if partition is not None:
            return [TopicPartition(check_topic(topic), check_int("partition", partition))]
        count = len((await self._describe(check_topic(topic), expects_topic=False)).partitions)
        return [TopicPartition(topic, index) for index in range(count)]

    async def _delete(self, api: str, fields: Mapping[str, object], missing: type[SedgeError]) -> None:
        attempts = Attempts()
        try:
            await self._call(api, fields, attempts)
        except missing:
            if not attempts.outcome_unknown:  # otherwise an attempt whose response was lost has deleted it
                raise

    async def _list(self, api: str, array: str, name: str = "name", **fields: object) -> list[Fields]:
        """All pages of a list that is sorted by its entries' field `name`."""
        found, after = [], ""
        while True:
            page = await self._call(api, {"after": after, **fields})
            entries = page.children(array)
            found += entries
            if not (page.get("more", bool, False) and entries and entries[-1].get(name, str) > after):
                return found
            after = entries[-1].get(name, str)
