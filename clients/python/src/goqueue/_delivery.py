"""The processing of one leased message: its handler, lease renewal and settlement."""

import asyncio
import traceback
from collections.abc import Awaitable, Callable

from ._errors import GoQueueError, Reject, Retry
from ._messages import LeasedMessage
from ._session import Session, fields, log, path
from ._time import millis
from ._transport import AsyncTransport

AsyncHandler = Callable[[LeasedMessage], Awaitable[object]]

_MIN_LEASE_SECONDS = 1
_MAX_LEASE_SECONDS = 12 * 3600
_MAX_REASON_CHARACTERS = 16_000


class Delivery:
    def __init__(self, session: Session, transport: AsyncTransport, message: LeasedMessage, lease_seconds: float) -> None:
        self._session = session
        self._transport = transport
        self._message = message
        self._lease_seconds = min(max(lease_seconds, _MIN_LEASE_SECONDS), _MAX_LEASE_SECONDS)

    async def release(self) -> None:
        """Returns the message to the group without counting a failed attempt."""
        await self._settle("visibility", visibility_ms=0)

    async def process(self, handler: AsyncHandler, timeout: float, abandon: asyncio.Future[None]) -> None:
        async def handle() -> None:
            await handler(self._message)

        handling = asyncio.create_task(handle())
        renewing = asyncio.create_task(self._renew())
        try:
            finished, _ = await asyncio.wait([handling, renewing, abandon], timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        finally:
            self._message.cancelled = handling.cancel()
            renewing.cancel()

        if handling in finished:
            await self._complete(asyncio.CancelledError("the handler was cancelled") if handling.cancelled() else handling.exception())
        elif renewing in finished:
            log.warning("The lease of %s was lost; the broker redelivers the message: %s", self._message, renewing.exception())
        elif abandon in finished:
            log.warning("The handler of %s did not finish within stop_timeout; releasing the message", self._message)
            await self.release()
        else:
            await self._complete(TimeoutError(f"the handler did not finish within handler_timeout ({timeout:g} s)"))

    async def _complete(self, error: BaseException | None) -> None:
        message = self._message
        if error is None:
            if not message.in_transaction:
                await self._settle("ack")
        elif isinstance(error, Reject):
            log.warning("Dead-lettering %s: %s", message, error)
            await self._settle("reject", reason=_reason(str(error)))
        elif isinstance(error, Retry):
            log.info("Retrying %s in %g s: %s", message, error.delay, error)
            await self._settle("nack", reason=_reason(str(error)), delay_ms=millis("delay", error.delay))
        else:
            log.error("The handler of %s failed in attempt %d", message, message.attempt, exc_info=error)
            # The summary comes first, because the broker truncates long reasons and groups dead letters by them.
            lines = [*traceback.format_exception_only(error), *traceback.format_exception(error)]
            await self._settle("nack", reason=_reason("".join(lines)))

    async def _renew(self) -> None:
        """Renews the lease until the task is cancelled. Raises GoQueueError if the lease is lost."""
        # The first renewal is early, because clock skew can distort the lease duration that the poll reported.
        await asyncio.sleep(_MIN_LEASE_SECONDS / 3)
        while True:
            try:
                if not self._message.in_transaction:
                    await self._send("visibility", visibility_ms=millis("visibility", self._lease_seconds))
            except GoQueueError as error:
                if not error.retriable and not self._message.in_transaction:
                    raise
            await asyncio.sleep(self._lease_seconds / 3)

    async def _settle(self, action: str, **values: object) -> None:
        try:
            if not self._message.settled:
                await self._send(action, **values)
        except Exception as error:  # includes the errors of an api_key function
            log.warning("Cannot settle %s; the broker may redeliver the message: %s", self._message, error)

    async def _send(self, action: str, **values: object) -> None:
        body = fields(receipts=[self._message.receipt], **values)
        await self._transport.run(self._session.call("POST", path("groups", self._message.group, action), body))


def _reason(text: str) -> str | None:
    return text[:_MAX_REASON_CHARACTERS].encode(errors="backslashreplace").decode() or None
