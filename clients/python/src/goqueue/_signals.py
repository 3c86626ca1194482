"""Stops workers on signals."""

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

# SIGTERM must still end a process that has other work. The process gets this long to exit by itself after its workers have stopped.
_EXIT_SECONDS = 5

# The running workers of all threads.
_stops: list[Callable[[], None]] = []
_received = threading.Event()
# The previous actions of the signals that a blocking worker handles.
_replaced: dict[signal.Signals, Any] = {}


def _restore_in_child() -> None:
    """A forked process has no worker, so the inherited handlers would ignore its signals."""
    _stops.clear()
    _received.clear()
    _restore_replaced()
    _release_sigterm()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_restore_in_child)


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def _restore_replaced() -> None:
    while _replaced:
        signal.signal(*_replaced.popitem())


def _release_sigterm() -> None:
    if signal.getsignal(signal.SIGTERM) is _drain:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def _stop_all() -> None:
    _release_sigterm()
    for stop in list(_stops):
        stop()


def _drain(*_: object) -> None:
    _received.set()
    _stop_all()
    if not _stops:
        signal.raise_signal(signal.SIGTERM)


def claim_sigterm() -> None:
    """Makes SIGTERM drain the workers of all threads, unless the process has a handler of its own. Only the main thread can do that."""
    if _is_main_thread() and not _received.is_set() and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
        signal.signal(signal.SIGTERM, _drain)


@contextmanager
def drain_on_sigterm(stop: Callable[[], None]) -> Iterator[None]:
    """Registers a running worker."""
    _stops.append(stop)
    claim_sigterm()
    if _received.is_set():
        stop()
    try:
        yield
    finally:
        if stop in _stops:  # A fork clears the list.
            _stops.remove(stop)
        if not _stops and _received.is_set():
            timer = threading.Timer(_EXIT_SECONDS, os.kill, (os.getpid(), signal.SIGTERM))
            timer.daemon = True
            timer.start()


@contextmanager
def stop_on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """While a blocking worker runs on the main thread, the first signal stops all workers. A second signal has its previous effect."""
    if not _is_main_thread():
        yield
        return

    def finish(*_: object) -> None:
        stop()
        _restore_replaced()
        _stop_all()

    for number in (signal.SIGINT, signal.SIGTERM):
        _replaced[number] = signal.getsignal(number) or signal.SIG_DFL
        signal.signal(number, finish)
    try:
        yield
    finally:
        stop()
        _restore_replaced()
