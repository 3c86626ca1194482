"""Stops workers on signals."""

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

# SIGTERM must still end a process that has other work. The process gets this long to exit by itself after its workers have stopped.
_EXIT_SECONDS = 5

_stops: list[Callable[[], None]] = []
_received = threading.Event()
# The previous actions of the signals that a blocking worker handles.
_replaced: dict[signal.Signals, Any] = {}


def _restore_in_child() -> None:
    """A forked process has no worker, so the inherited handlers would ignore its signals."""
    for number, action in _replaced.items():
        signal.signal(number, action)
    if signal.getsignal(signal.SIGTERM) is _drain:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
    _replaced.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_restore_in_child)


def _drain(*_: object) -> None:
    _received.set()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    for stop in _stops:
        stop()


@contextmanager
def drain_on_sigterm(stop: Callable[[], None]) -> Iterator[None]:
    """Makes SIGTERM drain an asyncio worker, unless the process has a handler of its own."""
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


@contextmanager
def stop_on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """The first signal stops a blocking worker. A second signal has its previous effect."""
    numbers = (signal.SIGINT, signal.SIGTERM) if threading.current_thread() is threading.main_thread() else ()
    previous = {number: signal.getsignal(number) or signal.SIG_DFL for number in numbers}

    def finish(*_: object) -> None:
        stop()
        for number, action in previous.items():
            signal.signal(number, action)
            _replaced.pop(number, None)

    _replaced.update(previous)
    for number in numbers:
        signal.signal(number, finish)
    try:
        yield
    finally:
        finish()
