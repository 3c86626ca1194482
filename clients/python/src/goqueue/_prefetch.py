"""The messages that a worker has polled and not yet started."""

import time
from collections import deque

from ._delivery import Delivery

# A message that has not started by then is released. This is before its first lease renewal.
MAX_WAIT_SECONDS = 0.1
# A poll requests the work of this time. The margin avoids releases when the handlers slow down a little.
_BATCH_SECONDS = MAX_WAIT_SECONDS / 2


class PrefetchQueue:
    """Holds the chains of one poll for the handler slots, and sizes the next poll by how quickly the handlers finished."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._chains: deque[deque[Delivery]] = deque()
        self._filled_at = 0.0
        self._quick_count = 0

    def fill(self, chains: list[deque[Delivery]]) -> None:
        self._chains.extend(chains)
        self._filled_at = time.monotonic()

    def take(self) -> deque[Delivery] | None:
        """Checks the time itself, because a handler that blocks the event loop also delays the release."""
        return self._chains.popleft() if self._chains and time.monotonic() - self._filled_at < MAX_WAIT_SECONDS else None

    def take_rest(self) -> list[Delivery]:
        chains, self._chains = self._chains, deque()
        return [delivery for chain in chains for delivery in chain]

    def count_handler(self, seconds: float) -> None:
        if seconds < _BATCH_SECONDS:
            self._quick_count += 1

    def take_demand(self) -> int:
        """Returns the number of messages that the handlers can start soon: at most twice as many as finished since the last call."""
        count, self._quick_count = self._quick_count, 0
        elapsed = max(time.monotonic() - self._filled_at, _BATCH_SECONDS / 2)
        return min(int(count * (_BATCH_SECONDS / elapsed)), self._limit)
