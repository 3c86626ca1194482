"""Sends the settlements of one worker."""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any

from ._errors import GoQueueError, parse_error
from ._messages import LeasedMessage
from ._release_window import ReleaseWindow
from ._session import Session, fields, log, path
from ._transport import AsyncTransport

# The lease of a held message outlasts the wait for the release window.
_HOLD_MILLIS = 30_000
_MAX_RECEIPTS = 1000


def report_unsettled(message: LeasedMessage, error: Exception) -> None:
    log.warning("Cannot settle %s; the broker may redeliver the message: %s", message, error)


class Settler:
    """Sends the acknowledgements that arrive together in one request. It also owns the worker's background tasks."""

    def __init__(self, session: Session, transport: AsyncTransport, group: str) -> None:
        self._session = session
        self._transport = transport
        self._group = group
        self._acks: dict[str, asyncio.Future[None]] = {}
        self._knows_unstarted = True
        self._knows_progress = True
        self._polls_take_acks = True
        self._for_poll: list[LeasedMessage] | None = None
        self._to_extend: list[str] = []
        self._to_release: list[str] = []
        self._released_count = 0
        self.release_window = ReleaseWindow()
        self.tasks: set[asyncio.Task[None]] = set()

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task

    async def send(self, action: str, receipts: list[str], **values: object) -> Any:
        return await self._transport.run(
            self._session.call("POST", path("groups", self._group, action), fields(receipts=receipts, **values))
        )

    async def renew(self, receipt: str, visibility_ms: int | None, progress: str | None) -> bool:
        """Extends a lease. Returns whether the job is cancelled."""
        try:
            reported = progress if self._knows_progress else None
            response = await self.send("visibility", [receipt], visibility_ms=visibility_ms, progress=reported)
        except GoQueueError as error:
            if progress is None or error.code not in ("INVALID_ARGUMENT", "MALFORMED_REQUEST"):
                raise
            self._knows_progress = False  # An older broker rejects the field.
            response = await self.send("visibility", [receipt], visibility_ms=visibility_ms)
        return any(one.get("cancelledOffsets") for one in (response or {}).get("results") or [])

    async def release_unstarted(self, receipts: list[str]) -> None:
        """Releases messages that no handler has processed, so that they keep their attempt number."""
        try:
            await self.send("visibility", receipts, visibility_ms=0, unstarted=self._knows_unstarted or None)
        except GoQueueError as error:
            if error.code not in ("INVALID_ARGUMENT", "MALFORMED_REQUEST"):
                raise
            self._knows_unstarted = False  # An older broker rejects the field.
            await self.send("visibility", receipts, visibility_ms=0)

    def release_to_others(self, receipt: str) -> None:
        """Holds a message that another worker should process, and releases it in the next release window."""
        delay = self.release_window.reserve()
        if delay > 0:
            if not self._to_extend:
                self.spawn(self._extend_held())
            self._to_extend.append(receipt)
        if not self._to_release:
            self.spawn(self._release_held(delay))
        self._to_release.append(receipt)

    def take_released_count(self) -> int:
        """Returns the number of messages that were released to other workers since the last call."""
        count, self._released_count = self._released_count, 0
        return count

    async def _extend_held(self) -> None:
        receipts, self._to_extend = self._to_extend, []
        with suppress(Exception):  # The release has overtaken this request, or reports the same error.
            await self.send("visibility", receipts, visibility_ms=_HOLD_MILLIS)

    async def _release_held(self, delay: float) -> None:
        await asyncio.sleep(delay)
        receipts, self._to_release = self._to_release, []
        self._released_count += len(receipts)
        try:
            for first in range(0, len(receipts), _MAX_RECEIPTS):
                await self.release_unstarted(receipts[first : first + _MAX_RECEIPTS])
        except Exception as error:
            log.warning("Cannot release messages of an unknown type; the broker redelivers them when their leases expire: %s", error)

    def hold_acks(self) -> None:
        """Collects acknowledgements for a poll that follows as soon as a handler has finished. take_acks or release_acks must follow."""
        if self._polls_take_acks and self._for_poll is None:
            self._for_poll = []

    def try_ack_with_poll(self, message: LeasedMessage) -> bool:
        if self._for_poll is None:
            return False
        self._for_poll.append(message)
        return True

    def take_acks(self) -> list[LeasedMessage]:
        """Returns the acknowledgements for a poll. The caller passes them to complete_acks or resend_acks."""
        messages, self._for_poll = self._for_poll or [], None
        return messages

    def release_acks(self) -> None:
        for message in self.take_acks():
            self.spawn(self._resend_ack(message, may_be_settled=False))

    def complete_acks(self, messages: list[LeasedMessage], results: list[Any]) -> None:
        outcomes = {one["receipt"]: one.get("error") for one in results}
        for message in messages:
            error = parse_error(wire) if (wire := outcomes.get(message.receipt)) else None
            if message.receipt not in outcomes or (error is not None and error.retriable):
                self.spawn(self._resend_ack(message, may_be_settled=error is not None and error.outcome_unknown))
            elif error is not None:
                report_unsettled(message, error)

    def resend_acks(self, messages: list[LeasedMessage], error: BaseException) -> None:
        """Sends the acknowledgements of a failed poll in their own request."""
        if messages and isinstance(error, GoQueueError) and error.code in ("INVALID_ARGUMENT", "MALFORMED_REQUEST"):
            self._polls_take_acks = False  # An older broker rejects the field.
        may_be_settled = not isinstance(error, GoQueueError) or error.outcome_unknown
        for message in messages:
            self.spawn(self._resend_ack(message, may_be_settled))

    async def _resend_ack(self, message: LeasedMessage, may_be_settled: bool) -> None:
        try:
            await self.ack(message.receipt)
        except Exception as error:  # includes the errors of an api_key function
            if not (may_be_settled and isinstance(error, GoQueueError) and error.code == "UNKNOWN_RECEIPT"):
                report_unsettled(message, error)

    def ack(self, receipt: str) -> asyncio.Future[None]:
        if not self._acks:
            self.spawn(self._send_acks())
        confirmed = self._acks[receipt] = asyncio.get_running_loop().create_future()
        return confirmed

    async def _send_acks(self) -> None:
        await asyncio.sleep(0)
        acks, self._acks = self._acks, {}
        await self._confirm_acks(acks)

    async def _confirm_acks(self, acks: dict[str, asyncio.Future[None]]) -> None:
        errors: dict[str, Exception]
        try:
            response = await self.send("ack", list(acks))
            errors = {one["receipt"]: parse_error(one["error"]) for one in (response or {}).get("results") or [] if one.get("error")}
        except Exception as error:  # includes the errors of an api_key function
            errors = dict.fromkeys(acks, error)
        # The partitions of these receipts were unavailable. If all receipts failed, send has already retried them.
        retries = {receipt: confirmed for receipt, confirmed in acks.items() if getattr(errors.get(receipt), "retriable", False)}
        if 0 < len(retries) < len(acks):
            self.spawn(self._confirm_acks(retries))
            acks = {receipt: confirmed for receipt, confirmed in acks.items() if receipt not in retries}
        for receipt, confirmed in acks.items():
            if confirmed.done():
                continue
            if receipt in errors:
                confirmed.set_exception(errors[receipt])
            else:
                confirmed.set_result(None)
