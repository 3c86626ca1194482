from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from .._messages import Headers, OutgoingMessage, Priority, encode
from .._session import Operation, Session, fields, path
from .._time import Duration, millis, to_datetime, unix_millis


@dataclass(frozen=True)
class Schedule:
    topic: str
    name: str
    cron: str | None
    time_zone: str | None
    every: timedelta | None
    next_run: datetime


def upsert_schedule(
    session: Session,
    topic: str,
    name: str,
    value: object,
    *,
    cron: str | None = None,
    time_zone: str | None = None,
    every: Duration | None = None,
    start_at: datetime | None = None,
    key: str | bytes | None = None,
    headers: Headers | None = None,
    priority: Priority | None = None,
) -> Operation[Schedule]:
    """Creates or replaces a recurring schedule. Set either cron or every. Identical arguments change nothing."""
    body = fields(
        cron=cron,
        time_zone=time_zone,
        every=None if every is None else f"{millis('every', every)}ms",
        start_at=unix_millis("start_at", start_at),
        message=encode(OutgoingMessage(value, key, headers, priority)),
    )
    return _schedule((yield from session.call("PUT", path("schedules", topic, name), body)))


def list_schedules(session: Session, topic: str) -> Operation[list[Schedule]]:
    """Lists the recurring schedules of a topic."""
    response = yield from session.call("GET", path("schedules"), query={"topic": topic})
    return [_schedule(one) for one in response["schedules"]]


def delete_schedule(session: Session, topic: str, name: str) -> Operation[None]:
    """Deletes a recurring schedule."""
    yield from session.call("DELETE", path("schedules", topic, name), idempotent=False)


def cancel_delayed(session: Session, topic: str, schedule_key: str) -> Operation[None]:
    """Cancels a delayed message. Fails with ALREADY_DELIVERED if it is no longer pending."""
    yield from session.call("DELETE", path("topics", topic, "delayed", schedule_key), idempotent=False)


def _schedule(wire: dict[str, Any]) -> Schedule:
    every = timedelta(milliseconds=wire["everyMs"]) if wire.get("everyMs") else None
    return Schedule(wire["topic"], wire["name"], wire.get("cron"), wire.get("timeZone"), every, to_datetime(wire["nextRun"]))
