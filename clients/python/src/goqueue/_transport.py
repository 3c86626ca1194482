"""Runs operations over httpx, and turns them into methods."""

import asyncio
import importlib
import inspect
import os
import threading
import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar, cast

import httpx

from ._result_waits import MAX_LOOKUPS, RESULT_WAIT, ResultWaits
from ._session import Operation, Session, T

P = ParamSpec("P")
F = TypeVar("F", bound=Callable[..., Any])

# Lease renewals must not wait for a free connection.
_LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=100)


class PerProcess(Generic[T]):
    """A value that each process creates for itself. After a fork, inherited connections would deliver another process's responses."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values = {os.getpid(): create()}

    def get(self) -> T:
        pid = os.getpid()
        if pid not in self._values:
            # The inherited value stays untouched: closing it could end the parent's TLS sessions. setdefault is atomic among threads.
            self._values.setdefault(pid, self._create())
        return self._values[pid]

    def replace(self, value: T) -> None:
        """Creates a new value, unless this one has been replaced already."""
        if self.get() is value:
            self._values[os.getpid()] = self._create()


class Transport:
    def __init__(self, session: Session) -> None:
        self._http = PerProcess(lambda: httpx.Client(verify=session.tls or True, limits=_LIMITS))
        self._waits = PerProcess(lambda: (ResultWaits(), threading.Semaphore(MAX_LOOKUPS)))

    @property
    def http(self) -> httpx.Client:
        return self._http.get()

    def run(self, operation: Operation[T]) -> T:
        outcome: object = None
        while True:
            try:
                step = operation.send(outcome)
                if isinstance(step, httpx.Request):
                    outcome = self._send(step)
                else:
                    time.sleep(step)
            except httpx.TransportError as error:
                outcome = error
            except StopIteration as finished:
                return cast(T, finished.value)

    def _send(self, request: httpx.Request) -> httpx.Response:
        if not request.extensions.get(RESULT_WAIT):
            return self.http.send(request)
        waits, connections = self._waits.get()
        with waits.queued(request), connections:
            waits.begin_turn(request)
            return self.http.send(request)


class AsyncTransport:
    def __init__(self, session: Session) -> None:
        # Older versions of anyio use their backend while another thread is still importing it. This import waits for that thread.
        with suppress(ImportError):
            importlib.import_module("anyio._backends._asyncio")
        self._http = PerProcess(lambda: httpx.AsyncClient(verify=session.tls or True, limits=_LIMITS))
        self._waits = PerProcess(lambda: (ResultWaits(), asyncio.Semaphore(MAX_LOOKUPS)))

    @property
    def http(self) -> httpx.AsyncClient:
        return self._http.get()

    async def run(self, operation: Operation[T]) -> T:
        outcome: object = None
        while True:
            try:
                step = operation.send(outcome)
                if isinstance(step, httpx.Request):
                    outcome = await self._send(step)
                else:
                    await asyncio.sleep(step)
            except httpx.TransportError as error:
                outcome = error
            except StopIteration as finished:
                return cast(T, finished.value)

    async def _send(self, request: httpx.Request) -> httpx.Response:
        if not request.extensions.get(RESULT_WAIT):
            return await self._send_now(request)
        waits, connections = self._waits.get()
        with waits.queued(request):
            async with connections:
                waits.begin_turn(request)
                return await self._send_now(request)

    async def _send_now(self, request: httpx.Request) -> httpx.Response:
        http = self.http
        try:
            return await http.send(request)
        except httpx.PoolTimeout:
            # The pool has no limit. In httpcore before 1.0, a cancelled request can stay in its queue and block all later ones.
            self._http.replace(http)
            raise


def sync_method(operation: Callable[Concatenate[Any, P], Operation[T]]) -> Callable[Concatenate[Any, P], T]:
    """Returns a method that passes `self._scope` to the operation and runs it on `self._transport`."""

    def method(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return cast(Transport, self._transport).run(operation(self._scope, *args, **kwargs))

    return documented(method, operation)


def async_method(operation: Callable[Concatenate[Any, P], Operation[T]]) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]:
    """The asyncio form of `sync_method`."""

    async def method(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return await cast(AsyncTransport, self._transport).run(operation(self._scope, *args, **kwargs))

    return documented(method, operation)


def documented(method: F, operation: Callable[..., Any], returns: type | None = None) -> F:
    signature = inspect.signature(operation)
    method.__name__ = method.__qualname__ = operation.__name__
    method.__doc__ = operation.__doc__
    method.__dict__["__signature__"] = signature.replace(return_annotation=returns or signature.return_annotation.__args__[-1])
    return method
