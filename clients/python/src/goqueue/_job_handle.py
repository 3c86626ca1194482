"""Handles that follow one job by its id."""

from collections.abc import Callable, Coroutine
from typing import Any, Concatenate, cast

from ._operations import job_queues
from ._operations.job_queues import JobScope
from ._session import Operation
from ._transport import AsyncTransport, P, Transport, async_method, documented, sync_method


class _Handle:
    def __init__(self, transport: Transport | AsyncTransport, scope: JobScope) -> None:
        self._transport = transport
        self._scope = scope
        self.id = scope.id
        self.duplicate = scope.duplicate
        """Whether enqueue found a job with this id. The handle then follows that job."""

    @property
    def run_id(self) -> str | None:
        """The run of a unique job that the handle follows. A handle from enqueue learns it from its first response."""
        return self._scope.run_id


class JobHandle(_Handle):
    """Follows one job by its id."""

    get = sync_method(job_queues.get)
    cancel = sync_method(job_queues.cancel)
    result = sync_method(job_queues.result)

    def successor(self) -> "JobHandle | None":
        """Returns the handle of the run that has replaced this one, if any. That run may have been replaced too."""
        scope = cast(Transport, self._transport).run(job_queues.successor(self._scope))
        return JobHandle(self._transport, scope) if scope else None


class AsyncJobHandle(_Handle):
    """The asyncio form of JobHandle."""

    get = async_method(job_queues.get)
    cancel = async_method(job_queues.cancel)
    result = async_method(job_queues.result)

    async def successor(self) -> "AsyncJobHandle | None":
        """Returns the handle of the run that has replaced this one, if any. That run may have been replaced too."""
        scope = await cast(AsyncTransport, self._transport).run(job_queues.successor(self._scope))
        return AsyncJobHandle(self._transport, scope) if scope else None


def handle_method(operation: Callable[Concatenate[Any, P], Operation[JobScope]]) -> Callable[Concatenate[Any, P], JobHandle]:
    """Like `sync_method`, but the method returns a handle."""

    def method(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> JobHandle:
        return JobHandle(self._transport, self._transport.run(operation(self._scope, *args, **kwargs)))

    return documented(method, operation, JobHandle)


def async_handle_method(
    operation: Callable[Concatenate[Any, P], Operation[JobScope]],
) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, AsyncJobHandle]]:
    """The asyncio form of `handle_method`."""

    async def method(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> AsyncJobHandle:
        return AsyncJobHandle(self._transport, await self._transport.run(operation(self._scope, *args, **kwargs)))

    return documented(method, operation, AsyncJobHandle)
