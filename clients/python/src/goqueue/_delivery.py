"""The processing of one leased message: its handler, lease renewal and settlement."""

import asyncio
import time
import traceback
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from ._errors import GoQueueError, Reject, Retry, Snooze
from ._messages import LeasedMessage
from ._router import UnknownMessageType, UnknownTypes
from ._session import log
from ._settler import Settler, report_unsettled
from ._time import millis

AsyncHandler = Callable[[LeasedMessage], Awaitable[object]]

_MIN_LEASE_SECONDS = 1
_MAX_LEASE_SECONDS = 12 * 3600
# The broker gets this long to confirm a lease that seems to have expired, for example after the event loop was blocked.
_LAST_RENEWAL_SECONDS = 2
_MAX_REASON_CHARACTERS = 16_000
_PROGRESS_SECONDS = 1
# A job starts without a check for its cancellation for this long, so quick jobs need no additional request.
_MAX_UNCHECKED_SECONDS = 1
# A settlement then continues in the background, so that an unavailable partition does not occupy handler slots.
MAX_SETTLE_WAIT_SECONDS = 2


class Delivery:
    """Renews its lease from its creation, because it can wait for earlier messages of its key."""

    def __init__(self, settler: Settler, unknown_types: UnknownTypes, message: LeasedMessage, lease_seconds: float) -> None:
        self._settler = settler
        self._unknown_types = unknown_types
        self.message = message
        self._lease_seconds = min(max(lease_seconds, _MIN_LEASE_SECONDS), _MAX_LEASE_SECONDS)
        self._handling: asyncio.Task[None] | None = None
        self._received_at = time.monotonic()
        loop = asyncio.get_running_loop()
        self._lost: asyncio.Future[str] = loop.create_future()
        # The first renewal is early, because clock skew can distort the lease duration that the poll reported.
        # A quick job ends before it, and then costs only a timer instead of a task.
        self._renewing: asyncio.TimerHandle | asyncio.Task[None] = loop.call_later(_MIN_LEASE_SECONDS / 3, self._start_renewing)

    @property
    def is_lost(self) -> bool:
        return self._lost.done()

    def stop_renewing(self) -> None:
        self._renewing.cancel()

    async def check_cancellation(self) -> None:
        """Renews the lease of a job that has waited, so that a job that was cancelled meanwhile does not start."""
        if time.monotonic() - self._received_at < _MAX_UNCHECKED_SECONDS or self.is_lost:
            return
        with suppress(Exception):  # Without a response, the job starts. The regular renewal detects a lost lease.
            renewal = self._settler.renew(self.message.receipt, millis("visibility", self._lease_seconds), None)
            if await asyncio.wait_for(renewal, _LAST_RENEWAL_SECONDS):
                self._cancel_job()

    async def process(
        self,
        handler: AsyncHandler,
        timeout: float,
        abandon: asyncio.Future[None],
        release_rest: Callable[[], Awaitable[None]],
        is_last: bool,
    ) -> bool:
        """Returns whether the message is finished, so that the next message of its key may start.

        `release_rest` releases the later messages of the key. It precedes a nack, which would count them as deliveries.
        `is_last` means that no message of the key waits for the acknowledgement, so that the next poll can carry it.
        """

        if self.message.job_cancelled:
            self.stop_renewing()
            return await self._settle("ack")

        async def handle() -> None:
            await handler(self.message)

        handling = self._handling = asyncio.create_task(handle())
        endings: list[asyncio.Future[Any]] = [handling, self._lost, abandon]
        try:
            finished, _ = await asyncio.wait(endings, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        finally:
            self.message.cancelled = handling.cancel() or self.message.job_cancelled
            self.stop_renewing()

        if handling in finished:
            error = asyncio.CancelledError("the handler was cancelled") if handling.cancelled() else handling.exception()
            if self.message.job_cancelled and error is not None:
                if not handling.cancelled():
                    log.error("The handler of the cancelled job %s failed", self.message, exc_info=error)
                error = None
            needs_ack = error is None and not self.message.settled and not self.message.in_transaction
            if is_last and needs_ack and self.message.result_json is None and self._settler.try_ack_with_poll(self.message):
                return True
            return await self._complete(error, release_rest)
        if self._lost in finished:
            log.warning("The lease of %s was lost; the broker redelivers the message: %s", self.message, self._lost.result())
        elif abandon in finished:
            log.warning("The handler of %s did not finish within stop_timeout; releasing the message", self.message)
            await self._settle("visibility", visibility_ms=0)
        else:
            await self._complete(TimeoutError(f"the handler did not finish within handler_timeout ({timeout:g} s)"), release_rest)
        return False

    async def _complete(self, error: BaseException | None, release_rest: Callable[[], Awaitable[None]]) -> bool:
        message = self.message
        if error is None and message.result_json is not None and not message.in_transaction:
            return await self._ack_with_result(release_rest)
        if error is None:
            return message.settled if message.in_transaction else await self._settle("ack")
        if isinstance(error, UnknownMessageType) and self._unknown_types.should_leave(message):
            await release_rest()
            self._settler.release_to_others(message.receipt)
        elif isinstance(error, (Reject, UnknownMessageType)):
            log.warning("Dead-lettering %s: %s", message, error)
            return await self._settle("reject", reason=_reason(str(error)))
        elif isinstance(error, Snooze):
            await release_rest()
            await self._settle("snooze", reason=_reason(str(error)), delay_ms=millis("delay", error.delay))
        elif isinstance(error, Retry):
            log.info("Retrying %s in %g s: %s", message, error.delay, error)
            await release_rest()
            await self._settle("nack", reason=_reason(str(error)), delay_ms=millis("delay", error.delay))
        else:
            log.error("The handler of %s failed in attempt %d", message, message.attempt, exc_info=error)
            # The summary comes first, because the broker truncates long reasons and groups dead letters by them.
            lines = [*traceback.format_exception_only(error), *traceback.format_exception(error)]
            await release_rest()
            await self._settle("nack", reason=_reason("".join(lines)))
        return False

    async def _ack_with_result(self, release_rest: Callable[[], Awaitable[None]]) -> bool:
        """A result needs its own request. If the broker rejects the result, the attempt fails."""
        is_stored = False

        async def send() -> None:
            nonlocal is_stored
            try:
                await self._settler.send("ack", [self.message.receipt], result=self.message.result_json)
                is_stored = True
            except GoQueueError as error:
                if error.code not in ("INVALID_ARGUMENT", "MALFORMED_REQUEST"):
                    raise
                log.error("The broker rejected the result of %s: %s", self.message, error)
                await release_rest()
                await self._settle("nack", reason=_reason(f"the broker rejected the result: {error}"))

        return await self._confirm(self._settler.spawn(send())) and is_stored

    def _start_renewing(self) -> None:
        self._renewing = asyncio.create_task(self._renew(self._received_at + self._lease_seconds))

    async def _renew(self, expires_at: float) -> None:
        """Renews the lease until the task is cancelled or the lease is lost."""
        while True:
            sent_at, progress = time.monotonic(), self.message.progress
            try:
                if not self.message.in_transaction:
                    renewal = asyncio.create_task(
                        self._settler.renew(self.message.receipt, millis("visibility", self._lease_seconds), progress)
                    )
                    # asyncio would log the error of a renewal that fails while this task is cancelled.
                    renewal.add_done_callback(lambda task: task.cancelled() or task.exception())
                    if await asyncio.wait_for(renewal, max(expires_at - sent_at, _LAST_RENEWAL_SECONDS)):
                        self._cancel_job()
                expires_at = sent_at + self._lease_seconds
            except Exception as error:  # includes the errors of an api_key function
                is_rejected = isinstance(error, GoQueueError) and error.code in ("LEASE_EXPIRED", "UNKNOWN_RECEIPT")
                if not self.message.in_transaction and (is_rejected or time.monotonic() >= expires_at):
                    self._lost.set_result(str(error) or "it expired while the broker did not respond")
                    return
            await self._wait_for_renewal(progress)

    async def _wait_for_renewal(self, reported: str | None) -> None:
        """Ends early if the handler has reported new progress."""
        due = time.monotonic() + self._lease_seconds / 3
        while (left := due - time.monotonic()) > 0:
            await asyncio.sleep(min(left, _PROGRESS_SECONDS))
            if self.message.progress != reported:
                return

    def _cancel_job(self) -> None:
        """The renewals continue, so that the job keeps its key and its permit until the handler ends."""
        if not self.message.job_cancelled:
            log.info("The job %s is cancelled", self.message)
            self.message.cancelled = self.message.job_cancelled = True
            if self._handling is not None:
                self._handling.cancel()

    async def _settle(self, action: str, **values: object) -> bool:
        async def send() -> None:
            await self._settler.send(action, [self.message.receipt], **values)

        if self.message.settled:
            return True
        return await self._confirm(self._settler.ack(self.message.receipt) if action == "ack" else self._settler.spawn(send()))

    async def _confirm(self, settlement: asyncio.Future[None]) -> bool:
        """Returns whether the broker has confirmed the settlement in time."""

        def report(ended: asyncio.Future[None]) -> None:
            if not ended.cancelled() and isinstance(error := ended.exception(), Exception):  # includes the errors of an api_key function
                report_unsettled(self.message, error)

        settlement.add_done_callback(report)
        await asyncio.wait([settlement], timeout=MAX_SETTLE_WAIT_SECONDS)
        return settlement.done() and not settlement.cancelled() and settlement.exception() is None


def _reason(text: str) -> str | None:
    return text[:_MAX_REASON_CHARACTERS].encode(errors="backslashreplace").decode() or None
