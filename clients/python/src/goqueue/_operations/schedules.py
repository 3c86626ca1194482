import uuid
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from .._errors import GoQueueError
from .._messages import Headers, OutgoingMessage, Priority, encode
from .._session import Operation, Session, fields, path
from .._time import Duration, millis, to_datetime, unix_millis
from .jobs import JobState


@dataclass(frozen=True)
class Schedule:
    topic: str
    name: str
    cron: str | None
    time_zone: str | None
    every: timedelta | None
    next_run: datetime
    """The beginning of 1970 while the schedule is paused."""
    paused: bool = False
    last_run: datetime | None = None
    last_outcome: JobState | None = None
    """The state of the latest run that has ended or is retrying. The topic needs a job history."""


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
    max_attempts: int | None = None,
    unique: bool = False,
    message_id: str | None = None,
) -> Operation[Schedule]:
    """Creates or replaces a recurring schedule. Set either cron or every. Identical arguments change nothing.

    A unique schedule skips a run while the previous run is pending. The topic needs a job history.
    With a message_id, every run has that id.
    """
    message = OutgoingMessage(value, key, headers, priority, message_id=message_id, max_attempts=max_attempts)
    body = fields(
        cron=cron,
        time_zone=time_zone,
        every=None if every is None else f"{millis('every', every)}ms",
        start_at=unix_millis("start_at", start_at),
        message=encode(message) | fields(unique=unique or None),
    )
    return _schedule((yield from session.call("PUT", path("schedules", topic, name), body)))


def list_schedules(session: Session, topic: str, *, allow_partial: bool = False) -> Operation[list[Schedule]]:
    """Lists the recurring schedules of a topic. Fails with NOT_LEADER while a partition is unavailable, unless allow_partial is set."""
    response = yield from session.call("GET", path("schedules"), query={"topic": topic})
    if (unavailable := response.get("unavailable")) and not allow_partial:
        detail = f"the result is incomplete: partition {unavailable[0]['partition']} of topic '{topic}' is unavailable"
        raise GoQueueError("NOT_LEADER", detail, retriable=True)
    return [_schedule(one) for one in response["schedules"]]


def pause_schedule(session: Session, topic: str, name: str) -> Operation[None]:
    """Stops a schedule's runs until it is resumed. An upsert keeps the schedule paused."""
    yield from session.call("POST", path("schedules", topic, name, "pause"))


def resume_schedule(session: Session, topic: str, name: str) -> Operation[None]:
    """Continues with the next occurrence. The occurrences during the pause are skipped."""
    yield from session.call("POST", path("schedules", topic, name, "resume"))


def run_schedule(session: Session, topic: str, name: str) -> Operation[None]:
    """Publishes the schedule's message once, now. The next run stays, and a paused schedule stays paused."""
    yield from session.call("POST", path("schedules", topic, name, "run"), query={"runId": uuid.uuid4().hex})


def delete_schedule(session: Session, topic: str, name: str) -> Operation[None]:
    """Deletes a recurring schedule."""
    yield from session.call("DELETE", path("schedules", topic, name), idempotent=False)


def cancel_delayed(session: Session, topic: str, schedule_key: str) -> Operation[None]:
    """Cancels a delayed message. Fails with ALREADY_DELIVERED if it is no longer pending."""
    yield from session.call("DELETE", path("topics", topic, "delayed", schedule_key), idempotent=False)


def _schedule(wire: dict[str, Any]) -> Schedule:
    every = timedelta(milliseconds=wire["everyMs"]) if wire.get("everyMs") else None
    next_run, last_run = to_datetime(wire["nextRun"]), to_datetime(wire["lastRun"]) if wire.get("lastRun") else None
    paused, outcome = bool(wire.get("paused")), wire.get("lastOutcome")
    return Schedule(wire["topic"], wire["name"], wire.get("cron"), wire.get("timeZone"), every, next_run, paused, last_run, outcome)
