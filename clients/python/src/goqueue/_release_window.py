"""Gives other workers time to take the messages that a worker cannot process."""

import time

_PERIOD_SECONDS = 2
_LENGTH_SECONDS = 0.5


class ReleaseWindow:
    """The time in which a worker releases such messages and does not poll. Its own polls would take them back before a busy worker asks.

    The windows follow the wall clock and are the same in all GoQueue clients, so that old workers do not just pass messages to each other.
    """

    def __init__(self) -> None:
        self._starts_at = 0.0

    def reserve(self) -> float:
        """Reserves the current or the next window, and returns the seconds until it starts."""
        now = time.time()
        phase = now % _PERIOD_SECONDS
        self._starts_at = now - phase + (0 if phase < _LENGTH_SECONDS else _PERIOD_SECONDS)
        return max(0, self._starts_at - now)

    def poll_delay(self) -> float:
        """Returns the seconds that the next poll must wait."""
        elapsed = time.time() - self._starts_at
        return _LENGTH_SECONDS - elapsed if 0 <= elapsed < _LENGTH_SECONDS else 0
