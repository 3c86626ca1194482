import base64
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Literal

from .._errors import GoQueueError
from .._messages import Priority
from .._session import Operation, Session, fields, path
from .._time import to_datetime

JobState = Literal["waiting", "running", "retrying", "delayed", "throttled", "dead", "cancelled", "finished", "failed", "settled", "unknown"]
Position = tuple[int, int]


@dataclass(frozen=True)
class JobMessage:
    """The beginning of a job's message: at most 1024 bytes of the key and 4096 bytes of the value."""

    timestamp: datetime
    priority: Priority
    key: bytes | None
    value: bytes | None
    value_size: int
    message_id: str | None
    type: str | None
    headers: list[tuple[str, str]]


@dataclass(frozen=True)
class Job:
    """A message as one shared group sees it."""

    topic: str
    partition: int
    offset: int
    state: JobState
    """A finished job was acknowledged or skipped. A failed one has failed permanently and is not in the dead-letter queue.
    A settled one has ended, but the broker no longer knows how. An unknown one does not exist."""
    attempts: int
    """The failed attempts; for a running job, the number of the current attempt."""
    max_attempts: int | None
    error: str | None
    """The cause of the last failure or snooze, or the dead-letter reason."""
    next_run: datetime | None
    scheduled: bool
    """Whether the job is a delayed message of the topic, which all groups wait for."""
    throttled_by: str | None
    consumer: str | None
    running_for: timedelta | None
    progress: str | None
    cancelling: bool
    """Whether the job is cancelled and its handler has not stopped yet."""
    dead_letter: tuple[str, int, int] | None
    """The topic, partition and offset of a dead job's copy."""
    message: JobMessage | None
    """None in the result of an action, and if the message no longer exists."""

    @property
    def position(self) -> Position:
        return self.partition, self.offset


@dataclass(frozen=True)
class JobCounts:
    waiting: int
    running: int
    retrying: int
    delayed: int
    throttled: int
    dead: int
    is_estimate: bool
    """Whether waiting, delayed or throttled is an estimate, because the broker has not examined every message."""
    has_more_dead: bool
    """Whether dead is a lower bound."""


@dataclass(frozen=True)
class JobPage:
    jobs: list[Job]
    next_page_token: str | None
    """None on the last page. A page with a token can be short or empty."""


@dataclass(frozen=True)
class JobResult:
    job: Job
    """The job after the action."""
    changed: bool
    """In a dry run, whether the action would change the job."""
    detail: str | None
    """Why the job is unchanged."""
    message_id: str | None


def count_jobs(session: Session, group: str, topic: str | None = None) -> Operation[JobCounts]:
    """Counts the jobs of a shared group by state, in one topic or in all."""
    counts = (yield from session.call("GET", path("groups", group, "jobs", "counts"), query=fields(topic=topic)))["counts"]
    names = ("waiting", "running", "retrying", "delayed", "throttled", "dead", "isEstimate", "hasMoreDead")
    return JobCounts(*(counts[name] for name in names))


def list_jobs(
    session: Session,
    group: str,
    state: JobState,
    *,
    topic: str | None = None,
    key: str | None = None,
    error: str | None = None,
    page_size: int | None = None,
    page_token: str | None = None,
) -> Operation[JobPage]:
    """Returns a page of the jobs in a state from waiting to dead. `error` selects the jobs whose error contains the text."""
    query = fields(state=state, topic=topic, key=key, error=error, page_size=page_size, page_token=page_token)
    page = yield from session.call("GET", path("groups", group, "jobs"), query=query)
    return JobPage([_job(one) for one in page["jobs"]], page.get("nextPageToken"))


def get_job(session: Session, group: str, topic: str, *, position: Position | None = None, message_id: str | None = None) -> Operation[Job]:
    """Returns the job at a (partition, offset), or with a message id within the deduplication window. Fails with UNKNOWN_JOB."""
    query = fields(message_id=message_id) | (_position(position) if position else {})
    return _job((yield from session.call("GET", path("groups", group, "topics", topic, "job"), query=query)))


def retry_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Makes retrying and snoozed jobs due now. Name them as in cancel_jobs."""
    body = _target(topic, positions, message_ids, state, key, error) | fields(dry_run=dry_run)
    return (yield from _apply(session, group, "retry", body))


def dead_letter_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    reason: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Moves jobs that are not running to the dead-letter topic. Name them as in cancel_jobs."""
    body = _target(topic, positions, message_ids, state, key, error) | fields(reason=reason, dry_run=dry_run)
    return (yield from _apply(session, group, "dead-letter", body))


def cancel_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    reason: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Cancels jobs for one group. The handler of a running job is cancelled at its next lease renewal. Safe to repeat.

    Name the jobs by at most 1000 (partition, offset) pairs, by at most 1000 message ids, or by a state with an optional key and error.
    """
    body = _target(topic, positions, message_ids, state, key, error) | fields(reason=reason, dry_run=dry_run)
    return (yield from _apply(session, group, "cancel", body))


def _target(
    topic: str, positions: Sequence[Position], message_ids: Sequence[str], state: JobState | None, key: str | None, error: str | None
) -> dict[str, Any]:
    return fields(
        topic=topic,
        positions=[_position(one) for one in positions],
        message_ids=[message_ids] if isinstance(message_ids, str) else list(message_ids),
        selection=fields(state=state, key=key, error=error) or None,
    )


def _position(position: Position) -> dict[str, int]:
    partition, offset = position
    return {"partition": int(partition), "offset": int(offset)}


def _apply(session: Session, group: str, action: str, body: dict[str, Any]) -> Operation[list[JobResult]]:
    results: list[JobResult] = []
    while True:
        page = yield from session.call("POST", path("groups", group, "jobs", action), body)
        results += [JobResult(_job(one["job"]), one["changed"], one.get("detail"), one.get("messageId")) for one in page["results"]]
        if failed := next((one for one in page["results"] if one.get("error")), None):
            changed = sum(one.changed for one in results)
            detail = f"{failed.get('detail')} ({changed} other jobs were changed; it is safe to repeat the action)"
            raise GoQueueError(failed["error"].upper().replace("-", "_"), detail, retriable=True, outcome_unknown=True)
        if not page.get("nextPageToken"):
            return results
        body["selection"]["pageToken"] = page["nextPageToken"]


def _job(wire: dict[str, Any]) -> Job:
    dead, running = wire.get("deadLetter"), wire.get("runningMs")
    return Job(
        topic=wire["topic"],
        partition=wire["partition"],
        offset=wire["offset"],
        state="unknown" if wire.get("state") in (None, "unspecified") else wire["state"],
        attempts=wire["attempts"],
        max_attempts=wire.get("maxAttempts"),
        error=wire.get("error"),
        next_run=to_datetime(wire["nextRunMs"]) if wire.get("nextRunMs") else None,
        scheduled=wire["scheduled"],
        throttled_by=wire.get("throttledBy"),
        consumer=wire.get("consumer"),
        running_for=None if running is None else timedelta(milliseconds=running),
        progress=wire.get("progress"),
        cancelling=wire["cancelling"],
        dead_letter=(dead["topic"], dead["partition"], dead["offset"]) if dead else None,
        message=_message(wire["message"]) if wire.get("message") else None,
    )


def _message(wire: dict[str, Any]) -> JobMessage:
    def data(name: str) -> bytes | None:
        text, encoded = wire.get(name), wire.get(f"{name}Base64")
        return base64.b64decode(encoded) if encoded is not None else None if text is None else str(text).encode()

    return JobMessage(
        timestamp=to_datetime(wire["timestampMs"]),
        priority=wire["priority"],
        key=data("key"),
        value=data("value"),
        value_size=wire["valueSize"],
        message_id=wire.get("messageId"),
        type=wire.get("type"),
        headers=[(one["key"], one["value"]) for one in wire["headers"]],
    )
