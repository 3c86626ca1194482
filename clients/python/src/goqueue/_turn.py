"""Divides the handler slots of a worker among several queues."""

import asyncio

# An unavailable queue must not stop the others.
_MAX_TURN_SECONDS = 0.5


class Turn:
    """One queue's place in the line for free handler slots. The queues of a worker share the lock, which is fair.

    Busy queues poll in turn without waiting, so each gets free slots and only one prefetches.
    A queue whose last poll was empty waits for a single message outside the line, so it blocks no slot.
    """

    def __init__(self, line: asyncio.Lock) -> None:
        self._line = line
        self._timer: asyncio.TimerHandle | None = None
        self.is_held = False
        self.is_needed = True

    async def take(self) -> None:
        await self._line.acquire()
        self.is_held = True

    def begin_poll(self) -> dict[str, int]:
        """Returns the fields that the poll request must override."""
        self.is_needed = False
        if not self.is_held:
            return {"max": 1}
        self._timer = asyncio.get_running_loop().call_later(_MAX_TURN_SECONDS, self.end)
        return {"waitMs": 0}

    def end(self) -> None:
        if self._timer:
            self._timer.cancel()
        if self.is_held:
            self.is_held = False
            self._line.release()
