"""The polling loop of a worker."""

import asyncio
import os
import socket
import time
import uuid
from collections import deque
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from typing import Any, Concatenate, Literal

from ._delivery import MAX_SETTLE_WAIT_SECONDS, AsyncHandler, Delivery
from ._errors import GoQueueError
from ._messages import LeasedMessage, decode
from ._prefetch import MAX_WAIT_SECONDS, PrefetchQueue
from ._router import UnknownTypes
from ._session import FIRST_ATTEMPT_SECONDS, Session, T, fields, log, path
from ._settler import Settler
from ._signals import claim_sigterm, drain_on_sigterm
from ._time import Duration, millis, seconds
from ._transport import AsyncTransport, P
from ._turn import Turn

# A stopping worker waits for its poll, because a cancelled poll can lease messages that the worker cannot release.
_POLL_SECONDS = 1
_BACKOFF_SECONDS = 0.5
_MAX_ATTEMPT_SECONDS = 32
_STOP_CHECK_SECONDS = 0.1
# The minimum time that a stopping worker waits for its last poll, and for the broker to confirm its last settlements.
_MIN_FLUSH_SECONDS = 3
# Released messages of unknown types return first, and small polls would not get past them between two release windows.
# A poll therefore has room for them, and for this number of messages per unknown one in a poll that brought too little work.
_POLL_GROWTH = 8
_MAX_POLL_MESSAGES = 1000
# An unavailable partition must not stop the work on the others.
_MAX_RELEASE_WAIT_SECONDS = 1
# A poll waits this long for handlers that were recently as quick, so that it can carry their acknowledgements.
_QUICK_HANDLER_SECONDS = 0.005
_MAX_WARNINGS = 100


class WorkerOptions:
    """Creates a worker that shares the messages of the topics with the other workers of its group.

    queues: job queues, instead of topics and a group. Each is polled under the group of its name, and all share concurrency and prefetch.
    concurrency: the maximum number of handlers that run concurrently.
    visibility: the lease duration. The default is the setting of the group or the topic.
    handler_timeout: the worker cancels a handler after this time, and the attempt fails.
    stop_timeout: how long running handlers may continue after the worker is stopped.
    start, keep_key_order: the settings of the group, if this worker creates it.
    unknown_type_timeout: how long a message that a Router cannot handle is left to other workers before it is dead-lettered.
    name: the consumer name that operators see.
    prefetch: the number of messages to which polls grow while the handlers are fast. With 0, the worker polls only for free handler slots.
    """

    def __init__(
        self,
        topics: str | Sequence[str] = (),
        *,
        group: str = "",
        queues: str | Sequence[str] = (),
        concurrency: int = 10,
        visibility: Duration | None = None,
        handler_timeout: Duration = 1800,
        stop_timeout: Duration = 30,
        start: Literal["earliest", "latest"] | None = None,
        keep_key_order: bool = False,
        name: str | None = None,
        unknown_type_timeout: Duration = 300,
        prefetch: int = 1000,
    ) -> None:
        if not isinstance(concurrency, int) or not 1 <= concurrency <= 1000:
            raise ValueError(f"concurrency is {concurrency!r}; it must be an integer from 1 to 1000")
        if not isinstance(prefetch, int) or not 0 <= prefetch <= _MAX_POLL_MESSAGES:
            raise ValueError(f"prefetch is {prefetch!r}; it must be an integer from 0 to {_MAX_POLL_MESSAGES}")
        if queues and (topics or group):
            raise ValueError("a worker needs either queues, or topics and a group")
        self.topics_by_group = {name: [name] for name in _names(queues)} if queues else {group: _names(topics)}
        if not (queues or topics) or not all(self.topics_by_group):
            raise ValueError("topics and group must not be empty, unless the worker has queues with names")
        self.concurrency = concurrency
        self.prefetch = prefetch
        self.visibility = None if visibility is None else seconds("visibility", visibility)
        self.handler_timeout = seconds("handler_timeout", handler_timeout)
        if self.handler_timeout == 0:
            raise ValueError("handler_timeout must be greater than 0")
        self.stop_timeout = seconds("stop_timeout", stop_timeout)
        self.unknown_type_timeout = seconds("unknown_type_timeout", unknown_type_timeout)
        self.keep_key_order = keep_key_order
        self.name = name
        self.poll_body = fields(
            wait_ms=_POLL_SECONDS * 1000,
            visibility_ms=millis("visibility", visibility),
            start=start,
            order="key" if keep_key_order else None,
        )


def _names(names: str | Sequence[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)


class AsyncWorker:
    """Runs an asyncio handler for each message. A worker runs once."""

    def __init__(self, session: Session, options: WorkerOptions) -> None:
        self._session = session
        self._options = options
        self._stopping = False
        claim_sigterm()  # The worker may run on another thread.

    def stop(self) -> None:
        """Starts a graceful stop. Any thread or signal handler can call this method."""
        self._stopping = True

    async def run(self, handler: AsyncHandler) -> None:
        """Processes messages until stop() is called or the task is cancelled, then waits for the running handlers.

        SIGTERM also stops the worker if the main thread has created or run any worker, unless the application handles that signal.

        The worker acknowledges a message when its handler returns. If the handler raises an exception, the broker redelivers the message.
        The worker waits while the broker is down. While a topic does not exist, the worker continues with its other topics.
        Other errors, such as a wrong API key, raise GoQueueError.
        """
        work = asyncio.create_task(self._work(handler))
        with drain_on_sigterm(self.stop):
            try:
                await asyncio.shield(work)
            except asyncio.CancelledError:
                self.stop()
                await work
                raise

    async def _work(self, handler: AsyncHandler) -> None:
        transport = AsyncTransport(self._session)
        try:
            slots = _Slots()
            runs = [
                _Run(self._session, transport, self._options, group, slots, handler, lambda: self._stopping)
                for group in self._options.topics_by_group
            ]
            pollings = [asyncio.create_task(run.poll_until_stopped()) for run in runs]
            try:
                while not self._stopping and not any(polling.done() for polling in pollings):
                    await asyncio.wait(pollings, timeout=_STOP_CHECK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
            finally:
                self.stop()
                await asyncio.gather(*(run.drain(polling) for run, polling in zip(runs, pollings, strict=True)))
            if errors := [error for polling in pollings if not polling.cancelled() and (error := polling.exception())]:
                raise errors[0]
        finally:
            await transport.http.aclose()


class _Slots:
    """What the groups of one worker share. Each running task is one handler slot."""

    def __init__(self) -> None:
        self.running: set[asyncio.Task[None]] = set()
        self.line = asyncio.Lock()


class _Run:
    """Polls one group. Keeps only the messages that it can start soon, so that idle workers receive the rest."""

    def __init__(
        self,
        session: Session,
        transport: AsyncTransport,
        options: WorkerOptions,
        group: str,
        slots: _Slots,
        handler: AsyncHandler,
        is_stopping: Callable[[], bool],
    ) -> None:
        self._session = session
        self._transport = transport
        self._options = options
        self._handler = handler
        self._is_stopping = is_stopping
        self._group = group
        self._topics = options.topics_by_group[group]
        self._settler = Settler(session, transport, group)
        self._unknown_types = UnknownTypes(options.unknown_type_timeout)
        self._name = options.name or f"{socket.gethostname()}-{os.getpid()}-{uuid.uuid4().hex[:4]}"
        self._abandon: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._running = slots.running
        self._turn = Turn(slots.line) if len(options.topics_by_group) > 1 else None
        self._warnings: set[str] = set()
        self._prefetched = PrefetchQueue(options.prefetch)
        self._is_ordered = options.keep_key_order
        self._has_polled = False
        self._awaits_topic = False
        self._missing_topics: set[str] = set()
        self._topics_checked_at = 0.0
        self._extra_demand = 0
        self._was_quick = True
        self._attempt_seconds = FIRST_ATTEMPT_SECONDS

    async def poll_until_stopped(self) -> None:
        try:
            while not self._is_stopping():
                is_full = len(self._running) >= self._options.concurrency
                if self._turn and not self._turn.is_held and (self._turn.is_needed or is_full):
                    await self._turn.take()
                elif is_full:
                    await asyncio.wait(self._running, timeout=_STOP_CHECK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                elif delay := self._settler.release_window.poll_delay():
                    self._settler.release_acks()
                    await asyncio.sleep(delay)
                else:
                    # With key order, a large poll could put long chains into the slots, where each message renews its own lease.
                    demand = 0 if self._is_ordered else self._prefetched.take_demand()
                    await self._start(await self._keep_startable(await self._poll(demand), demand))
                    self._end_turn()
        finally:
            self._end_turn()
            self._settler.release_acks()

    def _end_turn(self) -> None:
        if self._turn:
            self._turn.end()
            self._settler.release_acks()  # The next poll of this queue can be much later.

    async def _start(self, deliveries: list[Delivery]) -> None:
        chains: dict[object, deque[Delivery]] = {}
        for delivery in deliveries:
            chains.setdefault(self._chain_of(delivery.message), deque()).append(delivery)
        ready, free_slots = list(chains.values()), self._options.concurrency - len(self._running)
        started = [asyncio.create_task(self._run_slot(chain)) for chain in ready[:free_slots]]
        self._running.update(started)
        self._prefetched.fill(ready[free_slots:])
        self._settler.hold_acks()
        if len(ready) > free_slots:
            # The slot of another queue can end while this queue still has messages to start.
            await self._await_prefetched(started if self._turn and started else self._running)
        if started and self._was_quick:
            await asyncio.wait(started, timeout=_QUICK_HANDLER_SECONDS)

    async def _await_prefetched(self, slots: Collection[asyncio.Task[None]]) -> None:
        """Waits until a slot finds no message to start or the time is over, and releases the rest."""
        try:
            freed, _ = await asyncio.wait(slots, timeout=MAX_WAIT_SECONDS, return_when=asyncio.FIRST_COMPLETED)
        finally:
            rest = self._prefetched.take_rest()
            releasing = self._release(rest) if rest else None
        if releasing or not freed:
            self._settler.release_acks()  # No poll follows immediately, and the leases of finished messages are not renewed.
        if releasing:
            await asyncio.wait([releasing], timeout=_MAX_RELEASE_WAIT_SECONDS)

    async def drain(self, polling: asyncio.Task[None]) -> None:
        """The handlers and the last settlements share one stop timeout, so that a broker outage does not extend it."""
        deadline = time.monotonic() + self._options.stop_timeout
        asyncio.get_running_loop().call_later(self._options.stop_timeout, self._abandon.set_result, None)
        await asyncio.wait([polling], timeout=_MIN_FLUSH_SECONDS)
        polling.cancel()
        await asyncio.wait([polling], timeout=_STOP_CHECK_SECONDS)  # A cancelled poll resends its acknowledgements.
        deadline = max(deadline, time.monotonic()) + _MIN_FLUSH_SECONDS
        while (pending := self._running | self._settler.tasks) and time.monotonic() < deadline:
            await asyncio.wait(pending, timeout=deadline - time.monotonic())
        if pending:
            log.warning("Group %s stopped before the broker confirmed all settlements; expect redeliveries", self._group)
        for task in pending:
            task.cancel()
        await asyncio.wait([polling, *pending], timeout=_BACKOFF_SECONDS)

    def _chain_of(self, message: LeasedMessage) -> object:
        return (message.topic, message.partition, message.key) if self._is_ordered and message.key is not None else message.receipt

    async def _keep_startable(self, deliveries: list[Delivery], demand: int) -> list[Delivery]:
        """Leaves messages of unknown types to other workers, and releases the messages that exceed the free slots and the demand."""
        kept: list[Delivery] = []
        surplus: list[Delivery] = []
        left: dict[object, str] = {}
        seen: set[object] = set()
        for delivery in deliveries:
            message, chain = delivery.message, self._chain_of(delivery.message)
            if chain not in seen and self._unknown_types.is_still_unknown(message):
                delivery.stop_renewing()
                left[chain] = message.receipt
            elif chain in left or len(kept) >= max(self._options.concurrency - len(self._running), demand):
                surplus.append(delivery)
            else:
                kept.append(delivery)
            seen.add(chain)
        if surplus:
            await asyncio.wait([self._release(surplus)], timeout=_MAX_RELEASE_WAIT_SECONDS)
        for receipt in left.values():
            self._settler.release_to_others(receipt)
        has_more_work = len(seen) > len(left) + len(kept)
        self._extra_demand = 0 if has_more_work else len(left) * _POLL_GROWTH
        return kept

    def _release(self, deliveries: list[Delivery]) -> asyncio.Task[None]:
        async def send() -> None:
            with suppress(Exception):  # The broker has already ended these leases, or they expire.
                await self._settler.release_unstarted([delivery.message.receipt for delivery in deliveries])

        for delivery in deliveries:
            delivery.stop_renewing()
        return self._settler.spawn(send())

    async def _run_slot(self, chain: deque[Delivery] | None) -> None:
        try:
            while chain:
                await self._process_in_order(chain)
                chain = None if self._is_stopping() else self._prefetched.take()
        finally:
            self._running -= {asyncio.current_task()}  # With a callback, _start could count on a slot that has ended.

    async def _process_in_order(self, chain: deque[Delivery]) -> None:
        """After a message that did not finish, the broker must redeliver it before the rest of the chain."""

        async def release_rest() -> None:
            if rest := list(chain):
                chain.clear()
                await asyncio.wait([self._release(rest)], timeout=MAX_SETTLE_WAIT_SECONDS)

        try:
            while chain:
                await chain[0].check_cancellation()
                if self._is_stopping() or chain[0].is_lost:
                    break
                delivery = chain.popleft()
                if not await delivery.process(self._run_handler, self._options.handler_timeout, self._abandon, release_rest, not chain):
                    break
        finally:
            for delivery in chain:
                delivery.stop_renewing()
        await release_rest()

    async def _run_handler(self, message: LeasedMessage) -> None:
        started_at = time.monotonic()
        await self._handler(message)
        elapsed = time.monotonic() - started_at
        self._was_quick = elapsed <= _QUICK_HANDLER_SECONDS
        self._prefetched.count_handler(elapsed)

    async def _poll(self, demand: int) -> list[Delivery]:
        group = self._group
        wanted = max(self._options.concurrency - len(self._running), demand) + self._extra_demand + self._settler.take_released_count()
        if self._missing_topics and time.monotonic() - self._topics_checked_at >= _POLL_SECONDS:
            await self._check_topics(list(self._missing_topics))
        topics = [topic for topic in self._topics if topic not in self._missing_topics] or self._topics
        body = self._options.poll_body | {"topics": topics, "consumer": self._name, "max": min(wanted, _MAX_POLL_MESSAGES)}
        if demand > 2 * self._options.concurrency:
            body["waitMs"] = 0  # A large poll that waits would take a whole burst of slow jobs away from the other workers.
        if self._turn:
            body |= self._turn.begin_poll()
        started_at = time.monotonic()
        try:
            if not self._has_polled and not self._is_ordered:
                self._is_ordered = await self._group_is_ordered()
            response = await self._send_poll(body)
        except GoQueueError as error:
            self._end_turn()
            if error.code == "UNKNOWN_TOPIC":
                if not self._awaits_topic:
                    log.warning("The worker of group %s is waiting for its topic: %s", group, error.detail)
                self._awaits_topic = True
                if len(self._topics) > 1:
                    await self._check_topics([topic for topic in self._topics if "*" not in topic])
            elif not error.retriable:
                log.error("The worker of group %s is stopping: %s", group, error)
                raise
            if time.monotonic() - started_at >= self._attempt_seconds:
                self._attempt_seconds = min(self._attempt_seconds * 2, _MAX_ATTEMPT_SECONDS)
            else:
                await asyncio.sleep(_BACKOFF_SECONDS)
            return []

        self._has_polled, self._awaits_topic, self._attempt_seconds = True, False, FIRST_ATTEMPT_SECONDS
        if self._turn:
            self._turn.is_needed = bool(response["messages"])
        if (warning := response.get("warning")) and warning not in self._warnings and len(self._warnings) < _MAX_WARNINGS:
            self._warnings.add(warning)
            log.warning("%s", warning)
        return [
            Delivery(
                self._settler,
                self._unknown_types,
                LeasedMessage(
                    **decode(one["topic"], one),
                    group=group,
                    attempt=one["attempt"],
                    receipt=one["receipt"],
                    is_last_attempt=bool(one.get("lastAttempt")),
                ),
                self._options.visibility or one["leaseExpiresAt"] / 1000 - time.time(),
            )
            for one in response["messages"]
        ]

    async def _send_poll(self, body: dict[str, Any]) -> Any:
        """Sends a poll with the acknowledgements of the handlers that have finished since the last one."""
        acks = self._settler.take_acks()
        carried = {"ackReceipts": [message.receipt for message in acks]} if acks else {}

        def confirm(headers: Mapping[str, str]) -> None:
            if "goqueue-acked" in headers:
                acks.clear()

        try:
            response = await self._call("POST", path("groups", self._group, "poll"), body | carried, _POLL_SECONDS, confirm)
        except BaseException as error:
            self._settler.resend_acks(acks, error)
            if acks and isinstance(error, GoQueueError) and not error.retriable:
                return {"messages": []}  # The error may concern only the acknowledgements. Otherwise the next poll reports it.
            raise
        self._settler.complete_acks(acks, response.get("ackResults") or [])
        return response

    async def _check_topics(self, topics: list[str]) -> None:
        """The broker rejects a poll that names a missing topic, so the worker polls the others and keeps looking for the missing ones."""
        for topic in topics:
            try:
                await self._call("GET", path("topics", topic))
                self._missing_topics.discard(topic)
            except GoQueueError as error:
                if error.code == "UNKNOWN_TOPIC":
                    self._missing_topics.add(topic)
                elif not error.retriable:
                    self._missing_topics.discard(topic)  # The next poll decides.
        self._topics_checked_at = time.monotonic()

    async def _group_is_ordered(self) -> bool:
        """A worker must keep the key order of an ordered group even if its own options do not request it."""
        try:
            return bool((await self._call("GET", path("groups", self._group))).get("order") == "key")
        except GoQueueError as error:
            if error.retriable:
                raise
            return False  # The poll creates the group, or reports the same error.

    async def _call(
        self, method: str, route: str, body: object = None, wait: float = 0, on_headers: Callable[[Mapping[str, str]], None] | None = None
    ) -> Any:
        return await self._transport.run(
            self._session.call(method, route, body, wait=wait, retry=False, attempt_seconds=self._attempt_seconds, on_headers=on_headers)
        )


def worker_method(kind: Callable[[Session, WorkerOptions], T], options: Callable[P, WorkerOptions]) -> Callable[Concatenate[Any, P], T]:
    """Returns a client method that takes the arguments of WorkerOptions and creates a worker."""

    def worker(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return kind(self._scope, options(*args, **kwargs))

    worker.__doc__ = options.__doc__
    return worker
