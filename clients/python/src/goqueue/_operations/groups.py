import logging
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal

from .._errors import GoQueueError
from .._session import Operation, Session, fields, log, path
from .._time import Duration, millis, unix_millis


@dataclass(frozen=True)
class GroupPartition:
    topic: str
    partition: int
    committed: int | None
    """All messages below this offset are processed. None if the group has not read the partition."""
    lag: int
    in_flight: int
    lag_is_estimate: bool = False
    """Whether the lag is an upper bound, because the filter has not been evaluated for the whole backlog yet."""
    throttled_by: str | None = None
    """The limit that holds messages back, such as "rate" or "keyConcurrency"."""
    error: str | None = None
    """Why the partition is unavailable. Its other fields are then empty."""


def declare_group(
    session: Session,
    group: str,
    topics: str | Sequence[str],
    *,
    start: Literal["earliest", "latest"] | datetime | None = None,
    keep_key_order: bool = False,
    visibility: Duration | None = None,
    max_attempts: int | None = None,
    retry_schedule: Sequence[Duration] = (),
    dead_letter_topic: str | None = None,
    durable_leases: bool | None = None,
    filter: str | None = None,
    rate: str | None = None,
    concurrency: int | None = None,
    key_rate: str | None = None,
    key_concurrency: int | None = None,
    burst: int | None = None,
    key_burst: int | None = None,
    job_queue: bool | None = None,
    observer: bool | None = None,
    merge: bool = False,
) -> Operation[None]:
    """Creates a shared group, or replaces its settings. An omitted setting follows the job queue or the topic.

    With `merge`, an omitted setting stays unless the previous merge has named it. `start` applies only to a new group.
    `job_queue` gives an existing group the defaults of a job queue. An `observer` never counts for the uniqueness of a job.

    `filter` is a CEL expression over key, headers and priority. The limits hold across all workers; write a rate as "100/s" or "5/10s".
    A burst is the number of deliveries that its rate saves up while workers are idle or late.
    """
    settings = fields(
        topics=[topics] if isinstance(topics, str) else list(topics),
        visibility_ms=millis("visibility", visibility),
        max_attempts=max_attempts,
        retry_schedule_ms=[millis("retry_schedule", delay) for delay in retry_schedule],
        dead_letter_topic=dead_letter_topic,
        durable_leases=durable_leases,
        filter=filter,
        rate=rate,
        concurrency=concurrency,
        key_rate=key_rate,
        key_concurrency=key_concurrency,
        burst=burst,
        key_burst=key_burst,
        job_queue=job_queue,
        observer=observer,
    )
    position = fields(start_time_ms=unix_millis("start", start)) if isinstance(start, datetime) else fields(start=start)
    before = yield from _current_settings(session, group)
    body = position | fields(order="key" if keep_key_order else None, merge=merge or None, settings=settings)
    after = (yield from session.call("PUT", path("groups", group), body))["settings"]
    changes = [
        f"{name}: {before.get(name) or 'none'} -> {after.get(name) or 'none'}"
        for name in before | after
        if (before.get(name) or None) != (after.get(name) or None)
    ]
    if changes:
        log.log(logging.WARNING if before else logging.INFO, "The declaration changed group %s. %s", group, "; ".join(changes))


def _current_settings(session: Session, group: str) -> Operation[dict[str, Any]]:
    try:
        return (yield from session.call("GET", path("groups", group))).get("settings") or {}
    except GoQueueError as error:
        if error.retriable:
            raise
        return {}  # The group does not exist, or the declaration reports the same error.


def describe_group(session: Session, group: str, *, allow_partial: bool = False) -> Operation[list[GroupPartition]]:
    """Returns the group's committed offset and lag in each partition.

    Fails with NOT_LEADER while a partition is unavailable, unless allow_partial is set.
    """
    partitions = (yield from session.call("GET", path("groups", group)))["partitions"]
    for one in partitions:
        if one.get("error") and not allow_partial:
            raise GoQueueError("NOT_LEADER", f"partition {one['topic']}/{one['partition']} is unavailable: {one['error']}", retriable=True)
    return [
        GroupPartition(
            one["topic"],
            one["partition"],
            one.get("committed"),
            one["lag"],
            one["inFlight"],
            one.get("lagIsEstimate", False),
            one.get("throttledBy"),
            one.get("error"),
        )
        for one in partitions
    ]


def pause_group(session: Session, group: str) -> Operation[None]:
    """Stops the deliveries to a group. Leased messages can still be settled."""
    yield from session.call("POST", path("groups", group, "pause"), {})


def resume_group(session: Session, group: str) -> Operation[None]:
    """Continues the deliveries to a paused group."""
    yield from session.call("POST", path("groups", group, "pause"), {"resume": True})


def delete_group(session: Session, group: str) -> Operation[None]:
    """Deletes a group with its settings and committed offsets."""
    yield from session.call("DELETE", path("groups", group), idempotent=False)
