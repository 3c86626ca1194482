"""Adapts the asyncio worker to blocking handlers."""

import asyncio
import inspect
import queue
import threading
from collections.abc import Callable
from contextlib import suppress

from ._messages import LeasedMessage
from ._session import Session
from ._signals import stop_on_signals
from ._worker import AsyncWorker, WorkerOptions

Handler = Callable[[LeasedMessage], object]
_Job = tuple[LeasedMessage, asyncio.AbstractEventLoop, Callable[[BaseException | None], None]]


class Worker:
    """Runs a blocking handler for each message, on threads. A worker runs once."""

    def __init__(self, session: Session, options: WorkerOptions) -> None:
        self._worker = AsyncWorker(session, options)

    def stop(self) -> None:
        """Starts a graceful stop. Any thread or signal handler can call this method."""
        self._worker.stop()

    def run(self, handler: Handler) -> None:
        """Processes messages until stop() is called or until SIGTERM. See AsyncWorker.run.

        While a worker runs on the main thread, SIGINT and SIGTERM stop the workers of all threads.
        """
        if inspect.iscoroutinefunction(handler):
            raise TypeError("the handler is a coroutine function; use AsyncClient.worker")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError("the handler is a generator function, so calling it would not process the message")
        threads = _HandlerThreads(handler)
        try:
            with stop_on_signals(self.stop):
                asyncio.run(self._worker.run(threads.handle))
        finally:
            threads.close()


class _HandlerThreads:
    """A pool of daemon threads. With ThreadPoolExecutor, a hanging handler would keep the process from exiting."""

    def __init__(self, handler: Handler) -> None:
        self._handler = handler
        self._jobs: queue.SimpleQueue[_Job | None] = queue.SimpleQueue()
        self._idle = 0  # Only the event loop uses this count, so it needs no lock.

    async def handle(self, message: LeasedMessage) -> None:
        ended = asyncio.Event()
        error: BaseException | None = None

        def end(outcome: BaseException | None) -> None:
            nonlocal error
            error = outcome
            self._idle += 1
            ended.set()

        if self._idle > 0:
            self._idle -= 1
        else:
            threading.Thread(target=self._serve, name="goqueue-handler", daemon=True).start()
        self._jobs.put((message, asyncio.get_running_loop(), end))
        try:
            await ended.wait()
        except asyncio.CancelledError:
            if not message.job_cancelled:
                raise
            await ended.wait()  # A thread cannot be cancelled, and the job keeps its lease while it runs.
        if error is not None:
            raise error

    def close(self) -> None:
        self._jobs.put(None)

    def _serve(self) -> None:
        while job := self._jobs.get():
            message, loop, end = job
            error = self._invoke(message)
            with suppress(RuntimeError):  # An abandoned handler can outlive the event loop.
                loop.call_soon_threadsafe(end, error)
        self.close()

    def _invoke(self, message: LeasedMessage) -> BaseException | None:
        try:
            if inspect.isawaitable(self._handler(message)):
                return TypeError("the handler returned an awaitable; use AsyncClient.worker")
        except BaseException as error:
            return error
        return None
