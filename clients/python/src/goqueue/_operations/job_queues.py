import math
import time
from dataclasses import dataclass
from datetime import timedelta
from fnmatch import fnmatchcase
from typing import Any, Literal

from .._errors import GoQueueError
from .._messages import Headers, Priority
from .._session import Operation, Session, fields, ignoring, path
from .._time import Duration, millis, seconds
from .jobs import Job, JobResult, cancel_one, poll_job
from .publishing import is_unique, publish, unique_headers
from .topics import create_topic, get_topic

_RETRY_SECONDS = (10, 60, 5 * 60, 30 * 60, 2 * 3600, 6 * 3600, 12 * 3600, 24 * 3600, 24 * 3600)
_PENDING_STATES = ("waiting", "running", "retrying", "delayed", "throttled")
_LONG_POLL_SECONDS = 20
_BACKOFF_SECONDS = 0.25
# A wait follows replaced runs for this long after its timeout, so that even a wait of 0 s reaches a finished successor.
_FOLLOW_SECONDS = 4


class JobResultError(Exception):
    """A job handle cannot return a result."""

    def __init__(self, reason: Literal["unsuccessful", "hidden", "timeout"], job: Job | None, detail: str) -> None:
        super().__init__(reason, job, detail)
        self.reason = reason
        """unsuccessful: the job has ended in another state than finished. hidden: the caller may not read the result."""
        self.job = job
        """None only after a timeout during which the broker never responded."""
        self.detail = detail

    def __str__(self) -> str:
        return self.detail


@dataclass
class JobScope:
    session: Session
    group: str
    topic: str
    id: str
    duplicate: bool = False
    origin: tuple[int, int] | None = None
    """The position of the publish, which tells this job from later jobs with its id."""
    run_id: str | None = None

    @property
    def address(self) -> dict[str, Any]:
        partition, offset = self.origin or (None, None)
        return fields(message_id=self.id, origin_partition=partition, origin_offset=offset, run_id=self.run_id)

    def remember(self, job: Job) -> Job:
        """Stores the run id of an enqueued job. A handle for a stored id alone follows the latest run."""
        if self.run_id is None and self.origin is not None:
            self.run_id = job.run_id
        return job


def create_queue(
    session: Session, name: str, *, group: str | None = None, partitions: int | None = None, history: Duration = timedelta(days=7)
) -> Operation[None]:
    """Creates a topic that keeps unprocessed jobs and a job history, and a group with durable leases and 10 attempts over about 3 days.

    Existing settings stay. Fails with PRECONDITION_FAILED if the topic has no job history or the group does not read the topic.
    """
    if not (history_ms := millis("history", history)):
        raise ValueError("history must be greater than 0")
    existing = yield from ignoring("UNKNOWN_TOPIC", get_topic(session, name))
    topic = existing or (
        yield from create_topic(session, name, partitions=partitions, exist_ok=True, keep_unsettled=True, job_history_ms=history_ms)
    )
    if not topic.settings.get("jobHistoryMs"):
        detail = f"topic {name} exists without a job history; set its jobHistoryMs, or choose another name"
        raise GoQueueError("PRECONDITION_FAILED", detail)

    settings = fields(topics=[name], durable_leases=True, retry_schedule_ms=[delay * 1000 for delay in _RETRY_SECONDS])
    try:
        yield from _ensure_group(session, group or name, name, settings | fields(job_queue=True))
    except GoQueueError as error:
        # An application that only enqueues has no permission on the group. The topic keeps its jobs in any case.
        is_kept = existing is not None and existing.settings.get("keepUnsettled") and group in (None, name)
        if error.code == "PERMISSION_DENIED" and is_kept and not (yield from _may_describe(session, name)):
            return
        if error.code != "INVALID_ARGUMENT":
            raise
        # A cluster below format level 5 rejects the mark. Any other invalid argument fails again.
        yield from _ensure_group(session, group or name, name, settings)


def _may_describe(session: Session, group: str) -> Operation[bool]:
    try:
        yield from ignoring("UNKNOWN_GROUP", session.call("GET", path("groups", group)))
    except GoQueueError as error:
        if error.code != "PERMISSION_DENIED":
            raise
        return False
    return True


def _ensure_group(session: Session, group: str, name: str, settings: dict[str, Any]) -> Operation[None]:
    if (yield from ignoring("GROUP_ALREADY_EXISTS", session.call("POST", path("groups"), fields(group=group, settings=settings)))):
        return

    existing = yield from session.call("GET", path("groups", group))
    declared = existing.get("settings") or {}
    if existing["type"] != "shared":
        raise GoQueueError("PRECONDITION_FAILED", f"group {group} exists and is not a shared group; choose another group")
    if not declared and all(one["topic"] == name for one in existing["partitions"]):
        # The poll of a worker that was waiting for the topic has created the group first.
        yield from session.call("PATCH", path("groups", group), {"settings": settings})
    elif not any(fnmatchcase(name, pattern) for pattern in declared.get("topics", [])):
        detail = f"group {group} exists without topic {name}; add the topic to the group's topics, or choose another group"
        raise GoQueueError("PRECONDITION_FAILED", detail)


def enqueue(
    session: Session,
    topic: str,
    value: object,
    *,
    group: str | None = None,
    message_id: str | None = None,
    unique: bool | None = None,
    replace: bool = False,
    token: str | None = None,
    delay: Duration | None = None,
    key: str | bytes | None = None,
    headers: Headers | None = None,
    priority: Priority | None = None,
    fairness_key: str | None = None,
    max_attempts: int | None = None,
) -> Operation[JobScope]:
    """Publishes a job as `publish` does, and returns a handle that follows the job in `group`. The default group has the topic's name.

    token: identifies one run of a unique job. The same id and token are a duplicate even after that run has ended.
    """
    unique = is_unique(unique, replace)
    if token is not None:
        if not unique:
            raise ValueError("a token needs unique=True")
        headers = {**(headers or {}), **unique_headers(token, message_id, replace)}
    stored = yield from publish(
        session,
        topic,
        value,
        message_id=message_id or None,
        unique=unique and token is None,
        replace=replace and token is None,
        delay=delay,
        key=key,
        headers=headers,
        priority=priority,
        fairness_key=fairness_key,
        max_attempts=max_attempts,
    )
    origin = (stored.partition, stored.offset) if stored.offset >= 0 else None
    return JobScope(session, group or topic, topic, stored.message_id, stored.duplicate, origin)


def get(scope: JobScope) -> Operation[Job]:
    """Returns the job's current state. Fails with UNKNOWN_JOB, also after the job's history has expired."""
    return scope.remember((yield from poll_job(scope.session, scope.group, scope.topic, scope.address, 0)))


def successor(scope: JobScope) -> Operation[JobScope | None]:
    job = yield from get(scope)
    return JobScope(scope.session, scope.group, scope.topic, scope.id, run_id=job.replaced_by) if job.replaced_by else None


def cancel(scope: JobScope) -> Operation[JobResult]:
    """Cancels the job. A job that has ended stays unchanged."""
    outcome = yield from cancel_one(scope.session, scope.group, scope.topic, scope.id, scope.origin, scope.run_id)
    scope.remember(outcome.job)
    return outcome


def result(scope: JobScope, timeout: Duration | None = None) -> Operation[Any]:
    """Waits for the job to finish, also through outages, and returns its result or None. Raises JobResultError.

    For a replaced run, it waits for the successor that runs. The job continues after a timeout.
    """
    job = yield from _await_end(scope, math.inf if timeout is None else seconds("timeout", timeout))
    if job.state != "finished":
        raise JobResultError("unsuccessful", job, f"job {scope.id} is {job.state}" + (f": {job.error}" if job.error else ""))
    if job.result_hidden:
        raise JobResultError("hidden", job, f"reading the result of job {scope.id} needs the consume permission on group {scope.group}")
    return job.result


def _await_end(scope: JobScope, timeout: float) -> Operation[Job]:
    deadline = time.monotonic() + timeout
    job: Job | None = None
    address = scope.address
    while True:
        wait, cause = min(max(deadline - time.monotonic(), 0), _LONG_POLL_SECONDS), None
        try:
            job = scope.remember((yield from poll_job(scope.session, scope.group, scope.topic, address, wait, is_result_wait=True)))
            address = {**address, **fields(run_id=job.run_id)}
            if job.replaced_by:
                address = fields(message_id=scope.id, run_id=job.replaced_by)
                if time.monotonic() < deadline + _FOLLOW_SECONDS:
                    continue
            elif job.state not in _PENDING_STATES:
                return job
        except GoQueueError as error:
            if not error.retriable:
                raise
            cause = error
        if time.monotonic() >= deadline:
            raise JobResultError("timeout", job, f"job {scope.id} did not end within {timeout:g} s") from cause
        yield _BACKOFF_SECONDS
