"""The blocking worker."""

from ._runtime.waiting import BlockingWaiter, run_blocking
from ._working.base import Handler, WorkerBase


class Worker(WorkerBase):
    """A group member that calls a handler for each record, one at a time, and commits after each success.

        sedge.Worker(topics=["jobs"], group="printers", dead_letter="jobs.failed").run(print)

    A handler fails by raising an Exception. The worker stays in its group during long jobs and pauses, and hands
    partitions over between records. After a crash or an expired session a record is handled again, and its attempts are
    counted anew.
    """

    _waiter_type = BlockingWaiter

    def run(self, handler: Handler, *, idle_timeout: float | None = None) -> None:
        """Joins the group, works until stop() or until no record has arrived for `idle_timeout` seconds, and leaves.

        It waits out outages, also at the start.

        Raises:
            JobFailedError: A record's last attempt has failed, and no dead-letter topic takes it. It is uncommitted.
            UnknownTopicError: The dead-letter topic does not exist. No record was handled.
            SedgeError: Another error that retries cannot resolve, such as a missing permission.
        """
        run_blocking(self._run(handler, idle_timeout))
