"""Bounds the connections that result waits occupy."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

import httpx

# The request extension that marks the lookup of a result wait.
RESULT_WAIT = "goqueue-result-wait"
# Each lookup occupies a connection. Above 100 connections, httpx stops reusing them, and every request of the client gets slower.
MAX_LOOKUPS = 90
# The remaining connections stay available for short turns.
_MAX_LONG_POLLS = 50
_TURN_MILLIS = 500


class ResultWaits:
    """Tracks the lookups that are in flight or wait for a connection. Many lookups take short turns. Thread-safe."""

    def __init__(self) -> None:
        self._queued_at: dict[httpx.Request, float] = {}

    @contextmanager
    def queued(self, request: httpx.Request) -> Iterator[None]:
        self._queued_at[request] = time.monotonic()
        try:
            yield
        finally:
            del self._queued_at[request]

    def begin_turn(self, request: httpx.Request) -> None:
        """Shortens the long poll by its time in the queue, and to one turn if other lookups may need its connection."""
        left = int(request.url.params.get("waitMs", 0)) - int((time.monotonic() - self._queued_at[request]) * 1000)
        limit = _TURN_MILLIS if len(self._queued_at) > _MAX_LONG_POLLS else left
        if "waitMs" in request.url.params:
            request.url = request.url.copy_set_param("waitMs", max(0, min(left, limit)))
