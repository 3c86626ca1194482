"""Adapts the asyncio worker to blocking handlers."""

import asyncio
import inspect
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future

from ._messages import LeasedMessage
from ._session import Session
from ._signals import stop_on_signals
from ._worker import AsyncWorker, WorkerOptions

Handler = Callable[[LeasedMessage], object]


class Worker:
    """Runs a blocking handler for each message, on threads. A worker runs once."""

    def __init__(self, session: Session, options: WorkerOptions) -> None:
        self._worker = AsyncWorker(session, options)

    def stop(self) -> None:
        """Starts a graceful stop. Any thread or signal handler can call this method."""
        self._worker.stop()

    def run(self, handler: Handler) -> None:
        """Processes messages until stop() is called or, on the main thread, until SIGINT or SIGTERM. See AsyncWorker.run."""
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
        self._jobs: queue.SimpleQueue[tuple[LeasedMessage, Future[BaseException | None]] | None] = queue.SimpleQueue()
        self._idle = threading.Semaphore(0)

    async def handle(self, message: LeasedMessage) -> None:
        outcome: Future[BaseException | None] = Future()
        outcome.set_running_or_notify_cancel()
        if not self._idle.acquire(blocking=False):
            threading.Thread(target=self._serve, name="goqueue-handler", daemon=True).start()
        self._jobs.put((message, outcome))
        try:
            error = await asyncio.wrap_future(outcome)
        except asyncio.CancelledError:
            if not message.job_cancelled:
                raise
            error = await asyncio.wrap_future(outcome)  # A thread cannot be cancelled, and the job keeps its lease while it runs.
        if error is not None:
            raise error

    def close(self) -> None:
        self._jobs.put(None)

    def _serve(self) -> None:
        while job := self._jobs.get():
            message, outcome = job
            error = self._invoke(message)
            self._idle.release()
            outcome.set_result(error)
        self.close()

    def _invoke(self, message: LeasedMessage) -> BaseException | None:
        try:
            if inspect.isawaitable(self._handler(message)):
                return TypeError("the handler returned an awaitable; use AsyncClient.worker")
        except BaseException as error:
            return error
        return None
