import base64
import json
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal

from .._errors import GoQueueError
from .._messages import Priority, readable
from .._session import Operation, Session, fields, path
from .._time import Duration, millis, seconds, to_datetime
from .dead_letters import RedriveResult, redrive_one

JobState = Literal[
    "waiting", "running", "retrying", "delayed", "throttled", "dead", "cancelled", "finished", "skipped", "failed", "settled", "unknown"
]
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
    """A finished job was acknowledged. A skipped one expired or was filtered, purged or deleted; without a job history, it is finished.
    A failed one has failed permanently and is not in the dead-letter queue.
    A settled one has ended, but the broker no longer knows how. An unknown one does not exist."""
    attempts: int
    """The failed attempts; for a running or finished job, the number of its last attempt."""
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
    ended_at: datetime | None = None
    """When the job ended. The topic needs a job history."""
    result: Any = None
    """The result, parsed as JSON. A result that is not JSON is a string."""
    result_hidden: bool = False
    """Whether the job has a result, but the caller lacks the consume permission on the group."""
    run_id: str | None = None
    """Identifies one run of a unique job through delays and redrives. The cluster needs format level 5."""
    replaced_by: str | None = None
    """For a run that is cancelled because a newer one has replaced it, the run id of that successor."""

    @property
    def position(self) -> Position:
        return self.partition, self.offset

    def to_dict(self) -> dict[str, Any]:
        """Returns the job for json.dumps. Bytes become text or Base64, and durations become seconds."""
        return readable(vars(self) | {"message": self.message and readable(vars(self.message))})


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
    ready: int | None = field(default=None, compare=False)
    """The jobs that a poll could get now, including due retries. None on brokers up to 0.3.0."""
    oldest_ready_age: timedelta | None = field(default=None, compare=False)
    """The longest time for which a job has been ready. None if no job is ready."""
    unavailable: tuple[tuple[str, int], ...] = ()
    """The topic and number of each partition that is not counted."""


@dataclass(frozen=True)
class JobPage:
    jobs: list[Job]
    next_page_token: str | None
    """None on the last page. A page with a token can be short or empty."""
    unavailable: tuple[tuple[str, int], ...] = ()
    """The topic and number of each partition that this page has skipped."""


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
    response = yield from session.call("GET", path("groups", group, "jobs", "counts"), query=fields(topic=topic))
    counts = response["counts"]
    names = ("waiting", "running", "retrying", "delayed", "throttled", "dead", "isEstimate", "hasMoreDead")
    age = counts.get("oldestReadyAgeMs")
    values = [*(counts[name] for name in names), counts.get("ready"), None if age is None else timedelta(milliseconds=age)]
    values.append(_unavailable(response))
    return JobCounts(*values)


def list_jobs(
    session: Session,
    group: str,
    state: JobState,
    *,
    topic: str | None = None,
    key: str | None = None,
    error: str | None = None,
    type: str | None = None,
    newest_first: bool = False,
    page_size: int | None = None,
    page_token: str | None = None,
) -> Operation[JobPage]:
    """Returns a page of the jobs in a state from waiting to dead. `error` selects the jobs whose error contains the text.

    With a job history, the state can also be finished or cancelled. Those jobs come newest first.
    `type` selects a message-type header, and `newest_first` puts the newest dead jobs first. Both need format level 6.
    """
    query = fields(state=state, topic=topic, key=key, error=error, type=type, page_size=page_size, page_token=page_token)
    query |= fields(newest_first=newest_first or None)
    page = yield from session.call("GET", path("groups", group, "jobs"), query=query)
    return JobPage([_job(one) for one in page["jobs"]], page.get("nextPageToken"), _unavailable(page))


def get_job(
    session: Session,
    group: str,
    topic: str,
    *,
    position: Position | None = None,
    message_id: str | None = None,
    run_id: str | None = None,
    wait: Duration = 0,
) -> Operation[Job]:
    """Returns the job at a (partition, offset), or with a message id. Fails with UNKNOWN_JOB.

    run_id: selects one run among the jobs with the message id.
    wait: how long to wait for the end of a pending job, at most 30 seconds. The call then returns the pending job.
    """
    address = fields(message_id=message_id, run_id=run_id) | (_position(position) if position else {})
    return poll_job(session, group, topic, address, seconds("wait", wait))


def poll_job(
    session: Session, group: str, topic: str, address: dict[str, Any], wait: float, *, is_result_wait: bool = False
) -> Operation[Job]:
    """A result wait retries the lookup itself."""
    route, query = path("groups", group, "topics", topic, "job"), address | fields(wait_ms=millis("wait", wait) or None)
    return _job((yield from session.call("GET", route, query=query, wait=wait, retry=not is_result_wait, is_result_wait=is_result_wait)))


def run_job_now(
    session: Session, group: str, topic: str, *, position: Position | None = None, message_id: str | None = None, run_id: str | None = None
) -> Operation[bool]:
    """Makes a delayed, snoozed or retrying job due now, and returns whether it changed.

    A message that was published with a delay becomes due for all groups.
    """
    job = yield from get_job(session, group, topic, position=position, message_id=message_id, run_id=run_id)
    if job.state != "delayed" or not job.scheduled:
        return (yield from retry_jobs(session, group, topic, positions=[job.position]))[0].changed
    try:
        yield from session.call("PATCH", path("topics", topic, "delayed", *job.position), {"deliverAt": int(time.time() * 1000)})
    except GoQueueError as error:
        if error.code != "ALREADY_DELIVERED":
            raise
        return False
    return True


def redrive_job(
    session: Session, group: str, topic: str, *, position: Position | None = None, message_id: str | None = None, run_id: str | None = None
) -> Operation[RedriveResult]:
    """Redelivers one dead job to its group. The count is 0 if the job is not dead, or was redriven too often."""
    if position is None or message_id is not None or run_id is not None:
        found = yield from get_job(session, group, topic, position=position, message_id=message_id, run_id=run_id)
        if found.dead_letter:
            return (yield from redrive_one(session, *found.dead_letter))
        position = found.position
    any_run = message_id if run_id is None else None
    token = None
    while True:  # Only the list has an earlier dead run of an id, and on brokers up to 0.3.0 the position of a dead letter.
        page: JobPage = yield from list_jobs(session, group, "dead", topic=topic, page_size=200, page_token=token)
        for job in page.jobs:
            is_earlier_run = any_run is not None and job.message is not None and job.message.message_id == any_run
            if job.dead_letter and (is_earlier_run or job.position == tuple(position)):
                return (yield from redrive_one(session, *job.dead_letter))
        if not (token := page.next_page_token):
            return RedriveResult(0, 0)


def retry_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    run_id: str | None = None,
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    type: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Makes retrying and snoozed jobs due now. Name them as in cancel_jobs."""
    selection = fields(state=state, key=key, error=error, type=type)
    body = _target(topic, positions, message_ids, selection) | fields(run_id=run_id, dry_run=dry_run)
    return (yield from _apply(session, group, "retry", body))


def dead_letter_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    run_id: str | None = None,
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    type: str | None = None,
    reason: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Moves jobs that are not running to the dead-letter topic. Name them as in cancel_jobs."""
    selection = fields(state=state, key=key, error=error, type=type)
    body = _target(topic, positions, message_ids, selection) | fields(run_id=run_id, reason=reason, dry_run=dry_run)
    return (yield from _apply(session, group, "dead-letter", body, wait=30))  # The broker copies the jobs one by one.


def cancel_jobs(
    session: Session,
    group: str,
    topic: str,
    *,
    positions: Sequence[Position] = (),
    message_ids: Sequence[str] = (),
    run_id: str | None = None,
    state: JobState | None = None,
    key: str | None = None,
    error: str | None = None,
    type: str | None = None,
    reason: str | None = None,
    dry_run: bool = False,
) -> Operation[list[JobResult]]:
    """Cancels jobs for one group. The handler of a running job is cancelled at its next lease renewal. Safe to repeat.

    Name the jobs by at most 1000 (partition, offset) pairs, by at most 1000 message ids, or by a state with an optional key, error and type.
    run_id selects one run of a unique job, and needs exactly one message id.
    """
    selection = fields(state=state, key=key, error=error, type=type)
    body = _target(topic, positions, message_ids, selection) | fields(run_id=run_id, reason=reason, dry_run=dry_run)
    return (yield from _apply(session, group, "cancel", body))


def cancel_one(
    session: Session, group: str, topic: str, message_id: str, origin: Position | None, run_id: str | None
) -> Operation[JobResult]:
    body = fields(topic=topic, message_ids=[message_id], run_id=run_id, origin=_position(origin) if origin else None)
    return (yield from _apply(session, group, "cancel", body))[0]


def _target(topic: str, positions: Sequence[Position], message_ids: Sequence[str], selection: dict[str, Any]) -> dict[str, Any]:
    return fields(
        topic=topic,
        positions=[_position(one) for one in positions],
        message_ids=[message_ids] if isinstance(message_ids, str) else list(message_ids),
        selection=selection or None,
    )


def _unavailable(response: dict[str, Any]) -> tuple[tuple[str, int], ...]:
    return tuple((one["topic"], one["partition"]) for one in response.get("unavailable", ()))


def _position(position: Position) -> dict[str, int]:
    partition, offset = position
    return {"partition": int(partition), "offset": int(offset)}


def _apply(session: Session, group: str, action: str, body: dict[str, Any], wait: float = 0) -> Operation[list[JobResult]]:
    results: list[JobResult] = []
    while True:
        page = yield from session.call("POST", path("groups", group, "jobs", action), body, wait=wait)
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
        ended_at=to_datetime(wire["endedMs"]) if wire.get("endedMs") else None,
        result=_decode_result(wire.get("result")),
        result_hidden=bool(wire.get("resultHidden")),
        run_id=wire.get("runId"),
        replaced_by=wire.get("replacedBy"),
    )


def _decode_result(text: str | None) -> Any:
    try:
        return None if text is None else json.loads(text, parse_constant=str)
    except (ValueError, RecursionError):
        return text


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
