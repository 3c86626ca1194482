from dataclasses import dataclass
from typing import Any

from .._session import Operation, Session, fields, ignoring, path


@dataclass(frozen=True)
class Topic:
    name: str
    partitions: int
    settings: dict[str, Any]
    """The topic settings, under their REST names."""


def create_topic(
    session: Session, /, name: str, *, partitions: int | None = None, exist_ok: bool = False, **settings: object
) -> Operation[Topic]:
    """Creates a topic. Settings use snake case, such as max_attempts=5. With exist_ok, an existing topic is returned unchanged."""
    # The lookup comes first, so that an existing topic needs no create permission.
    if exist_ok and (existing := (yield from ignoring("UNKNOWN_TOPIC", get_topic(session, name)))):
        return existing
    request = session.call(
        "POST", path("topics"), fields(name=name, partitions=partitions, settings=fields(**settings)), idempotent=exist_ok
    )
    created = yield from (ignoring("TOPIC_ALREADY_EXISTS", request) if exist_ok else request)
    return _topic(created) if created else (yield from get_topic(session, name))


def get_topic(session: Session, name: str) -> Operation[Topic]:
    """Describes a topic."""
    return _topic((yield from session.call("GET", path("topics", name))))


def delete_topic(session: Session, name: str) -> Operation[None]:
    """Deletes a topic."""
    yield from session.call("DELETE", path("topics", name), idempotent=False)


def _topic(wire: dict[str, Any]) -> Topic:
    return Topic(wire["name"], len(wire["partitions"]), wire["settings"])
