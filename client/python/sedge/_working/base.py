"""The worker's loop. An offset is committed only after its handler has returned, or its dead letter is acknowledged."""

import contextlib
import functools
import inspect
from collections.abc import Awaitable, Callable, Iterable
from fnmatch import fnmatchcase
from time import monotonic
from typing import Any, ClassVar

from .._arguments import check_callables, check_group, check_int, check_seconds, check_topic, wrong_type
from .._consuming.base import ConsumerBase, check_topics
from .._consuming.handout import Deserializer
from .._net.keys import KeyPath
from .._net.target import Nodes, find_target
from .._runtime.client import DEFAULT_TIMEOUT_S
from .._runtime.logs import log
from .._runtime.promise import Promise
from .._runtime.waiting import AsyncioWaiter, Waiter
from ..errors import JobFailedError, RetriableError, SedgeError
from ..records import Record
from .clients import DeadLetterSink, JobSource
from .dead_letters import dead_letter_headers, describe_failure

Handler = Callable[[Record], object]

_CHECK_STOP_S = 0.25
_OUTAGE_PAUSE_S = 0.2
_CONSUMER_OPTIONS = inspect.signature(ConsumerBase).parameters.keys() - {"auto_commit", "commit_every_ms", "partitions"}


class _Stopped(Exception):
    """stop() has ended a pause."""


class WorkerBase:
    _waiter_type: ClassVar[type[Waiter]] = AsyncioWaiter

    def __init__(
        self,
        nodes: Nodes = None,
        topics: str | Iterable[str] = (),
        *,
        group: str,
        retries: int = 3,
        retry_pause: float = 1.0,
        max_retry_pause: float = 60.0,
        dead_letter: str | None = None,
        key_deserializer: Deserializer | None = None,
        value_deserializer: Deserializer | None = None,
        mesh_key: KeyPath | None = None,
        identity: KeyPath | None = None,
        direct: bool = True,
        timeout: float = DEFAULT_TIMEOUT_S,
        **consumer_options: Any,
    ) -> None:
        """Returns at once; run() connects. The arguments that are not listed are those of Consumer.

        Args:
            retries: How often a record is tried again after its first failure.
            retry_pause: The seconds before the first retry. Each further pause is twice as long.
            max_retry_pause: The longest pause.
            dead_letter: An existing topic for the records whose last attempt has failed. They keep their key, value,
                timestamp and headers, and get the headers dead-letter.error (up to 1,024 bytes), dead-letter.topic,
                dead-letter.partition, dead-letter.offset, dead-letter.group and dead-letter.attempts.
            key_deserializer: Its failure counts as the handler's. A dead letter has the original bytes.
            value_deserializer: The same for values.
            timeout: The seconds after which an outage is logged. The worker keeps trying.
            consumer_options: Such as start or session_ms; not auto_commit, commit_every_ms or partitions.
        """
        if unknown := consumer_options.keys() - _CONSUMER_OPTIONS:
            raise TypeError(f"a worker has no option {min(unknown)}=")
        check_callables(key_deserializer=key_deserializer, value_deserializer=value_deserializer)
        self._key_deserializer, self._value_deserializer = key_deserializer, value_deserializer
        self._group, topics = check_group(group), check_topics(topics)
        if not topics:
            raise ValueError('a worker needs something to read, such as topics=["jobs"]')
        self._dead_letter = None if dead_letter is None else check_topic(dead_letter)
        if dead_letter is not None and any(fnmatchcase(dead_letter, each) for each in topics):
            raise ValueError(f"the worker would read its own dead-letter topic {dead_letter!r}; choose another one")
        self._attempts = 1 + check_int("retries", retries)
        if retry_pause is None:
            raise wrong_type("retry_pause", "a number of seconds", retry_pause)
        self._max_pause = check_seconds("max_retry_pause", max_retry_pause)
        self._first_pause = min(check_seconds("retry_pause", retry_pause), self._max_pause)
        self._target = find_target(nodes, mesh_key, identity)
        self._direct, self._timeout = direct, timeout
        self._options = dict(consumer_options, topics=topics, group=group, direct=direct, timeout=timeout)
        self._waiter = self._waiter_type(None)
        self._stopped: Promise[None] = Promise()

    def stop(self) -> None:
        """Makes run() return, now and in future. Any thread, the handler or a signal handler may call it.

        A handler that is running finishes first, and its record is committed. A record that waits for a retry stays
        uncommitted.
        """
        self._stopped.fulfil(None)

    async def _run(self, handler: Handler, idle_timeout: float | None) -> None:
        if not callable(handler):
            raise wrong_type("handler", "a function", handler)
        idle_s = check_seconds("idle_timeout", idle_timeout)
        async with contextlib.AsyncExitStack() as stack:
            stack.enter_context(contextlib.suppress(_Stopped))
            source, sink = JobSource(self._target, self._waiter_type, self._options), None
            stack.push_async_callback(source.close)
            if self._dead_letter is not None:
                sink = DeadLetterSink(self._target, self._waiter_type, self._dead_letter, self._direct, self._timeout)
                stack.push_async_callback(sink.close)
                await self._outlast_outage("look up its dead-letter topic", sink.check_topic)
            await self._outlast_outage("join", source.join)
            while (record := await self._next(source, monotonic() + idle_s)) is not None:
                is_settled = await self._settle(record, handler, source, sink)
                if not is_settled or not await self._outlast_outage("commit", source.commit):
                    log.warning("the worker has lost its partition, whose next owner repeats %s", _name(record))

    async def _next(self, source: JobSource, deadline: float) -> Record | None:
        while not self._stopped.is_done:
            record = await self._outlast_outage("read", lambda: source.next(_CHECK_STOP_S))
            if self._stopped.is_done:
                break
            if record is not None or monotonic() >= deadline:
                return record
        return None

    async def _settle(self, record: Record, handler: Handler, source: JobSource, sink: DeadLetterSink | None) -> bool:
        """Returns whether the record may be committed."""
        attempt, pause = 1, self._first_pause
        while (error := await self._attempt(record, handler)) is not None:
            if attempt < self._attempts:
                log.warning("%s failed, retry in %g s: %s", _name(record), pause, describe_failure(error))
                await self._pause(pause)
            if source.give_back_if_removed():
                return False
            if attempt == self._attempts:
                await self._give_up(record, error, sink)
                break
            attempt, pause = attempt + 1, min(2 * pause, self._max_pause)
        return True

    async def _attempt(self, record: Record, handler: Handler) -> Exception | None:
        try:
            if self._key_deserializer is not None and record.key is not None:
                record = record._replace(key=self._key_deserializer(record.key))
            if self._value_deserializer is not None and record.value is not None:
                record = record._replace(value=self._value_deserializer(record.value))
            result = handler(record)
            if inspect.isawaitable(result) and isinstance(self._waiter, AsyncioWaiter):
                result = await result
        except Exception as error:
            return error
        # In these cases the handler's body has not run, so a commit would lose the record.
        if inspect.iscoroutine(result):
            result.close()
            raise TypeError("the handler returned a coroutine that nothing awaits; use sedge.aio.Worker for async def")
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise TypeError("the handler must not be a generator")
        return None

    async def _give_up(self, record: Record, error: Exception, sink: DeadLetterSink | None) -> None:
        times = "once" if self._attempts == 1 else f"{self._attempts} times"
        summary = f"{_name(record)} failed {times} ({describe_failure(error)})"
        if sink is None:
            remedy = "fix the handler, or name a topic for such records with dead_letter="
            raise _job_failed(record, f"{summary} and stays uncommitted; {remedy}") from error
        headers = dead_letter_headers(record, self._group, self._attempts, error)
        try:
            await self._outlast_outage("store a dead letter", functools.partial(sink.store, record, headers))
        except SedgeError as rejection:
            cause = f"the dead-letter topic {sink.topic!r} rejects it: {rejection}"
            raise _job_failed(record, f"{summary} and stays uncommitted, because {cause}") from rejection
        log.warning("%s and is now in topic %r", summary, sink.topic, cause=error)

    async def _outlast_outage[T](self, what: str, step: Callable[[], Awaitable[T]]) -> T:
        has_warned = False
        while True:
            try:
                return await step()
            except RetriableError as error:
                if not has_warned:
                    log.warning("the worker of group %r cannot %s, still trying: %s", self._group, what, error)
                has_warned = True
            await self._pause(_OUTAGE_PAUSE_S)

    async def _pause(self, seconds: float) -> None:
        if await self._waiter.wait(self._stopped, seconds):
            raise _Stopped


def _name(record: Record) -> str:
    return f"the record at offset {record.offset} in partition {record.partition} of topic {record.topic!r}"


def _job_failed(record: Record, message: str) -> JobFailedError:
    error = JobFailedError(message)
    error.topic, error.partition, error.record = record.topic, record.partition, record
    return error
