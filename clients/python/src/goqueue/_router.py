"""Selects a handler by the `message-type` header."""

import math
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, TypeVar

from ._errors import Reject
from ._messages import LeasedMessage
from ._session import log
from ._typed import TYPE_HEADER, declared_name

F = TypeVar("F", bound=Callable[[Any, LeasedMessage], object])

_MAX_TYPES = 1000
_MAX_TYPE_CHARACTERS = 200
# How long an observation holds. A followed message that stays away for longer was handled by another worker.
_VALID_SECONDS = 30


class UnknownMessageType(Exception):
    """The worker has no handler for the message's type, and leaves the message to other workers for `unknown_type_timeout`."""


class Router:
    """A handler for `Worker.run` or `AsyncWorker.run` that decodes each message and calls the handler of its type."""

    def __init__(self) -> None:
        self._handlers: dict[str, tuple[type, Callable[[Any, LeasedMessage], object]]] = {}

    def handler(self, kind: type) -> Callable[[F], F]:
        """Registers a function that takes an instance of the dataclass and the LeasedMessage."""
        name = declared_name(kind) or kind.__name__

        def register(function: F) -> F:
            if name in self._handlers:
                raise ValueError(f"the router already has a handler for {name!r}")
            self._handlers[name] = (kind, function)
            return function

        return register

    def __call__(self, message: LeasedMessage) -> Any:
        name, known = message.header(TYPE_HEADER), ", ".join(self._handlers)
        if name is None and len(self._handlers) != 1:
            raise Reject(f"The {TYPE_HEADER} header is missing; the group handles {known}")
        if name is not None and name not in self._handlers:
            raise UnknownMessageType(f"Unknown message type '{name[:_MAX_TYPE_CHARACTERS]}'; the group handles {known}")
        kind, function = self._handlers[known if name is None else name]
        return function(message.decode(kind), message)


@dataclass
class _Sighting:
    position: str | None  # None after the followed message was dead-lettered
    first_seen: float
    last_seen: float
    timed_out_at: float = -math.inf
    topics: set[str] = field(default_factory=set)  # A handler can use another Router for each topic.


class UnknownTypes:
    """Follows one message of each unknown type. If that message keeps returning for the whole timeout, no worker handles the type.

    The finding expires, and covers only messages that are older than the timeout, because a newer worker can start at any time.
    """

    def __init__(self, timeout: float) -> None:
        self._timeout = timeout
        self._types: dict[str, _Sighting] = {}

    def is_still_unknown(self, message: LeasedMessage) -> bool:
        """Returns whether a message can be left without calling the handler. The followed message keeps testing the handler."""
        sighting, now = self._types.get(_type_of(message)), time.monotonic()
        if sighting is None or message.topic not in sighting.topics or sighting.position in (None, str(message)):
            return False
        return now - sighting.last_seen <= _VALID_SECONDS and now - sighting.timed_out_at > _VALID_SECONDS

    def should_leave(self, message: LeasedMessage) -> bool:
        name, now = _type_of(message), time.monotonic()
        self._types = {one: seen for one, seen in self._types.items() if now - seen.last_seen <= _VALID_SECONDS}
        if name not in self._types:
            if len(self._types) >= _MAX_TYPES or self._timeout == 0:
                return False
            log.warning("No handler for message type %r; leaving such messages to other workers for %g s", name, self._timeout)
            self._types[name] = _Sighting(str(message), now, now)
        sighting = self._types[name]
        if sighting.position is None:
            sighting.position, sighting.first_seen = str(message), now
        is_overdue = now - sighting.timed_out_at <= _VALID_SECONDS and time.time() - message.timestamp.timestamp() >= self._timeout
        if sighting.position == str(message):
            sighting.last_seen = now
            if now - sighting.first_seen >= self._timeout:
                sighting.timed_out_at, is_overdue = now, True
            if is_overdue:
                sighting.position = None
        if name:
            sighting.topics.add(message.topic)
        return not is_overdue


def _type_of(message: LeasedMessage) -> str:
    return (message.header(TYPE_HEADER) or "")[:_MAX_TYPE_CHARACTERS]
