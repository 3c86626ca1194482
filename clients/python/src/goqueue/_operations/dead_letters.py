from dataclasses import dataclass
from typing import Any

from .._errors import GoQueueError
from .._messages import DeadLetter, Message
from .._session import Operation, Session, fields, ignoring, path
from .groups import describe_group
from .reading import PartitionReader
from .topics import Topic, get_topic

_PLAN_SECONDS = 15  # Planning reads the dead-letter topic.


@dataclass(frozen=True)
class RedriveResult:
    count: int
    """The messages that were redriven or discarded."""
    skipped: int
    """The messages that stay in the dead-letter topic: not selected, redriven too often, or superseded in a compacted topic."""


def peek_dead_letters(session: Session, topic: str, *, limit: int = 100, allow_partial: bool = False) -> Operation[list[DeadLetter]]:
    """Returns dead-lettered messages that have not been redriven or discarded. `topic` is a topic or a dead-letter topic.

    Offline partitions are read last, and fail with NOT_LEADER. `allow_partial` omits them.
    """
    queue = yield from _find_queue(session, topic)
    if queue is None:
        return []

    # The group that is named after the dead-letter topic tracks the redrives.
    positions = yield from ignoring("UNKNOWN_GROUP", describe_group(session, queue.name, allow_partial=True))
    committed = {one.partition: one.committed for one in positions or [] if one.topic == queue.name and one.committed is not None}
    tracked = {one.partition for one in positions or [] if one.topic == queue.name and (one.committed is not None or one.error)}
    described = (yield from session.call("GET", path("topics", queue.name)))["partitions"]
    online = [one["partition"] for one in described if one.get("leader")]
    offline = [one["partition"] for one in described if not one.get("leader") and not allow_partial]
    found: list[DeadLetter] = []
    for partition in online + offline:
        offsets = yield from session.call("GET", path("topics", queue.name, "partitions", partition, "offsets"))
        reader = PartitionReader(session, queue.name, partition, max(committed.get(partition, 0), offsets["logStartOffset"]), follow=False)
        while not reader.finished:
            for message in (yield from reader.next_page()):
                if len(found) >= limit:
                    return found
                if partition not in tracked or not (yield from _is_redriven(session, message)):
                    found.append(DeadLetter(**vars(message)))
    return found


def redrive(
    session: Session,
    topic: str,
    *,
    reason: str | None = None,
    group: str | None = None,
    all_groups: bool = False,
    to: str | None = None,
    rate: float | None = None,
) -> Operation[RedriveResult]:
    """Redelivers dead-lettered messages to the group in which they failed, and waits for the job to finish.

    `reason` (a substring) and `group` select the messages. `to` publishes them to another topic. `rate` is in messages per second.
    """
    return _run_job(
        session, topic, fields(reason_part=reason, given_up_by=group, all_groups=all_groups or None, target_topic=to, rate=rate)
    )


def redrive_one(session: Session, topic: str, partition: int, offset: int) -> Operation[RedriveResult]:
    return _run_job(session, topic, {"letters": [{"partition": partition, "offset": offset}]})


def discard_dead_letters(session: Session, topic: str, *, reason: str | None = None, group: str | None = None) -> Operation[RedriveResult]:
    """Permanently discards dead-lettered messages. `reason` (a substring) and `group` select the messages."""
    return _run_job(session, topic, fields(reason_part=reason, given_up_by=group, discard=True))


def _find_queue(session: Session, topic: str) -> Operation[Topic | None]:
    """Returns None before the first dead letter. A misspelled source topic is still an error."""
    name = topic if topic.endswith(".dlq") else f"{topic}.dlq"
    queue = yield from ignoring("UNKNOWN_TOPIC", get_topic(session, name))
    if queue is None and name != topic:
        yield from get_topic(session, topic)
    return queue


def _is_redriven(session: Session, message: Message) -> Operation[bool]:
    state = yield from session.call(
        "GET", path("topics", message.topic, "partitions", message.partition, "messages", message.offset, "state")
    )
    return any(one["group"] == message.topic and one["state"] == "done" for one in state["groups"])


def _run_job(session: Session, topic: str, plan: dict[str, Any]) -> Operation[RedriveResult]:
    queue = yield from _find_queue(session, topic)
    if queue is None:
        return RedriveResult(0, 0)

    job = yield from session.call("POST", path("redrives"), plan | {"topic": queue.name}, attempt_seconds=_PLAN_SECONDS)
    if job["letters"] > 0:
        job = yield from session.call("POST", path("redrives", job["id"], "start"), {})
        while job["state"] in ("planned", "running"):
            yield 0.1
            job = yield from session.call("GET", path("redrives", job["id"]))
        if job["state"] != "done":
            detail = f"job {job['id']} stopped after {job['sent']} of {job['letters']} messages: {job.get('error') or job['state']}"
            raise GoQueueError("REDRIVE_INCOMPLETE", detail)
    if job["unread"] > 0:
        raise GoQueueError(
            "REDRIVE_INCOMPLETE", f"job {job['id']} moved {job['sent']} messages and left {job['unread']} offsets unscanned; run it again"
        )
    return RedriveResult(job["sent"], job["left"] + job["tooOften"] + job.get("superseded", 0))
