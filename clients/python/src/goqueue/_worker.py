"""The polling loop of a worker."""

import asyncio
import os
import socket
import time
import uuid
from collections.abc import Callable, Sequence
from typing import Any, Concatenate, Literal

from ._delivery import AsyncHandler, Delivery
from ._errors import GoQueueError
from ._messages import LeasedMessage, decode
from ._session import Session, T, fields, log, path
from ._time import Duration, millis, seconds
from ._transport import AsyncTransport, P

# A stopping worker waits for its poll, because a cancelled poll can lease messages that the worker cannot release.
_POLL_SECONDS = 1
_BACKOFF_SECONDS = 0.5


class WorkerOptions:
    """Creates a worker that shares the messages of the topics with the other workers of its group.

    concurrency: the maximum number of handlers that run concurrently.
    visibility: the lease duration. The default is the setting of the group or the topic.
    handler_timeout: the worker cancels a handler after this time, and the attempt fails.
    stop_timeout: how long running handlers may continue after the worker is stopped.
    start, keep_key_order: the settings of the group, if this worker creates it.
    name: the consumer name that operators see.
    """

    def __init__(
        self,
        topics: str | Sequence[str],
        *,
        group: str,
        concurrency: int = 10,
        visibility: Duration | None = None,
        handler_timeout: Duration = 1800,
        stop_timeout: Duration = 30,
        start: Literal["earliest", "latest"] | None = None,
        keep_key_order: bool = False,
        name: str | None = None,
    ) -> None:
        if not isinstance(concurrency, int) or not 1 <= concurrency <= 1000:
            raise ValueError(f"concurrency is {concurrency!r}; it must be an integer from 1 to 1000")
        if not topics or not group:
            raise ValueError("topics and group must not be empty")
        self.group = group
        self.concurrency = concurrency
        self.visibility = None if visibility is None else seconds("visibility", visibility)
        self.handler_timeout = seconds("handler_timeout", handler_timeout)
        if self.handler_timeout == 0:
            raise ValueError("handler_timeout must be greater than 0")
        self.stop_timeout = seconds("stop_timeout", stop_timeout)
        self.poll_body = fields(
            topics=[topics] if isinstance(topics, str) else list(topics),
            wait_ms=_POLL_SECONDS * 1000,
            visibility_ms=millis("visibility", visibility),
            start=start,
            order="key" if keep_key_order else None,
            consumer=name or f"{socket.gethostname()}-{os.getpid()}-{uuid.uuid4().hex[:4]}",
        )


class AsyncWorker:
    """Runs an asyncio handler for each message. A worker runs once."""

    def __init__(self, session: Session, options: WorkerOptions) -> None:
        self._session = session
        self._options = options
        self._stopping = False
        self._awaits_topic = False
        self._running: set[asyncio.Task[None]] = set()

    def stop(self) -> None:
        """Starts a graceful stop. Any thread or signal handler can call this method."""
        self._stopping = True

    async def run(self, handler: AsyncHandler) -> None:
        """Processes messages until stop() is called or the task is cancelled, then waits for the running handlers.

        The worker acknowledges a message when its handler returns. If the handler raises an exception, the broker redelivers the message.
        The worker waits while the broker is down or a topic does not exist. Other errors, such as a wrong API key, raise GoQueueError.
        """
        work = asyncio.create_task(self._work(handler))
        try:
            await asyncio.shield(work)
        except asyncio.CancelledError:
            self.stop()
            await work
            raise

    async def _work(self, handler: AsyncHandler) -> None:
        transport = AsyncTransport(self._session)
        abandon: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        async with transport.http:
            try:
                while not self._stopping:
                    if len(self._running) >= self._options.concurrency:
                        await asyncio.wait(self._running, timeout=_BACKOFF_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                        continue
                    for delivery in await self._poll(transport):
                        step = delivery.release() if self._stopping else delivery.process(handler, self._options.handler_timeout, abandon)
                        task = asyncio.create_task(step)
                        self._running.add(task)
                        task.add_done_callback(self._running.discard)
            finally:
                if self._running:
                    await asyncio.wait(self._running, timeout=self._options.stop_timeout)
                abandon.set_result(None)
                await asyncio.gather(*self._running)

    async def _poll(self, transport: AsyncTransport) -> list[Delivery]:
        group = self._options.group
        body = self._options.poll_body | {"max": self._options.concurrency - len(self._running)}
        try:
            response = await transport.run(self._session.call("POST", path("groups", group, "poll"), body, wait=_POLL_SECONDS, retry=False))
        except GoQueueError as error:
            if error.code == "UNKNOWN_TOPIC":
                if not self._awaits_topic:
                    log.warning("The worker of group %s is waiting for its topic: %s", group, error.detail)
                self._awaits_topic = True
            elif not error.retriable:
                log.error("The worker of group %s is stopping: %s", group, error)
                raise
            await asyncio.sleep(_BACKOFF_SECONDS)
            return []

        self._awaits_topic = False
        return [
            Delivery(
                self._session,
                transport,
                LeasedMessage(**decode(one["topic"], one), group=group, attempt=one["attempt"], receipt=one["receipt"]),
                self._options.visibility or one["leaseExpiresAt"] / 1000 - time.time(),
            )
            for one in response["messages"]
        ]


def worker_method(kind: Callable[[Session, WorkerOptions], T], options: Callable[P, WorkerOptions]) -> Callable[Concatenate[Any, P], T]:
    """Returns a client method that takes the arguments of WorkerOptions and creates a worker."""

    def worker(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return kind(self._scope, options(*args, **kwargs))

    worker.__doc__ = options.__doc__
    return worker
