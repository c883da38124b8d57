"""The blocking admin client."""

from __future__ import annotations

import functools
import math
from collections.abc import Callable, Coroutine
from typing import Any, Concatenate, cast

from ._admin.base import AdminBase
from ._admin.operations import AdminOperations
from ._runtime.waiting import BlockingWaiter, run_blocking


def _blocking[**P, T](
    operation: Callable[Concatenate[AdminOperations, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Admin, P], T]:
    """The blocking form of an operation, with the same signature and documentation."""

    @functools.wraps(operation)
    def method(self: Admin, /, *arguments: P.args, **keywords: P.kwargs) -> T:
        # The operations use only what AdminBase provides.
        return run_blocking(operation(cast(AdminOperations, self), *arguments, **keywords))

    return method


class Admin(AdminBase):
    """Manages topics, groups, transactions, links and users, and reports on the mesh. Thread-safe.

    with sedge.Admin("127.0.0.1:7701") as admin:
        admin.create_topic("readings", partitions=4, exist_ok=True)
    """

    _waiter_type = BlockingWaiter

    create_topic = _blocking(AdminOperations.create_topic)
    alter_topic = _blocking(AdminOperations.alter_topic)
    delete_topic = _blocking(AdminOperations.delete_topic)
    describe_topic = _blocking(AdminOperations.describe_topic)
    list_topics = _blocking(AdminOperations.list_topics)
    list_offsets = _blocking(AdminOperations.list_offsets)
    purge_topic = _blocking(AdminOperations.purge_topic)
    compact_topic = _blocking(AdminOperations.compact_topic)
    recover_topic = _blocking(AdminOperations.recover_topic)

    list_groups = _blocking(AdminOperations.list_groups)
    describe_group = _blocking(AdminOperations.describe_group)
    seek_group = _blocking(AdminOperations.seek_group)
    delete_group = _blocking(AdminOperations.delete_group)

    list_transactions = _blocking(AdminOperations.list_transactions)
    abort_transaction = _blocking(AdminOperations.abort_transaction)

    create_link = _blocking(AdminOperations.create_link)
    alter_link = _blocking(AdminOperations.alter_link)
    delete_link = _blocking(AdminOperations.delete_link)
    list_links = _blocking(AdminOperations.list_links)
    describe_link = _blocking(AdminOperations.describe_link)

    cluster_info = _blocking(AdminOperations.cluster_info)
    cluster_health = _blocking(AdminOperations.cluster_health)

    move_partition = _blocking(AdminOperations.move_partition)
    list_moves = _blocking(AdminOperations.list_moves)
    cancel_moves = _blocking(AdminOperations.cancel_moves)
    rebalance = _blocking(AdminOperations.rebalance)
    drain_node = _blocking(AdminOperations.drain_node)
    remove_node = _blocking(AdminOperations.remove_node)
    wait_for_moves = _blocking(AdminOperations.wait_for_moves)

    add_user = _blocking(AdminOperations.add_user)
    alter_user = _blocking(AdminOperations.alter_user)
    remove_user = _blocking(AdminOperations.remove_user)
    revoke_user = _blocking(AdminOperations.revoke_user)
    list_users = _blocking(AdminOperations.list_users)
    add_permission = _blocking(AdminOperations.add_permission)
    remove_permission = _blocking(AdminOperations.remove_permission)

    def close(self) -> None:
        run_blocking(self._stop_io(math.inf))

    def __enter__(self) -> Admin:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
