"""Makes SIGTERM drain the asyncio workers of a process that has no handler of its own."""

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

# SIGTERM must still end a process that has other work. The process gets this long to exit by itself after its workers have stopped.
_EXIT_SECONDS = 5

_stops: list[Callable[[], None]] = []
_received = threading.Event()


def _drain(*_: object) -> None:
    _received.set()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    for stop in _stops:
        stop()


@contextmanager
def drain_on_sigterm(stop: Callable[[], None]) -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread() or signal.getsignal(signal.SIGTERM) not in (signal.SIG_DFL, _drain):
        yield
        return

    _stops.append(stop)
    signal.signal(signal.SIGTERM, _drain)
    try:
        yield
    finally:
        _stops.remove(stop)
        if not _stops and signal.getsignal(signal.SIGTERM) is _drain:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        if not _stops and _received.is_set():
            timer = threading.Timer(_EXIT_SECONDS, os.kill, (os.getpid(), signal.SIGTERM))
            timer.daemon = True
            timer.start()
