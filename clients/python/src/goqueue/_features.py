"""The parts of requests that an older broker would ignore, or reject without naming the cause."""

import re
from typing import Any, NamedTuple

from ._errors import GoQueueError

NEWEST_LEVEL = 6
_VERSIONS = {3: "0.2.0", 4: "0.3.0", 5: "0.4.0", 6: "0.5.0"}


class Feature(NamedTuple):
    name: str
    level: int
    """The format level of the release that added the feature."""

    def unsupported(self) -> GoQueueError:
        detail = f"{self.name} needs GoQueue {_VERSIONS[self.level]} or later; upgrade all brokers and finalize the upgrade"
        return GoQueueError("INVALID_ARGUMENT", detail)


def feature_of(route: str, body: Any) -> Feature | None:
    """Returns the newest feature of a request."""
    body = body if isinstance(body, dict) else {}
    settings = body.get("settings") or body
    messages = body.get("messages") or [body.get("message") or (body if route.endswith("/publish") else {})]
    if any("goqueue-replace" in (one.get("headers") or ()) for one in messages):
        return Feature("a job with replace", 6)
    if "type" in (body if route.endswith("/jobs") else body.get("selection") or ()):
        return Feature("a filter by job type", 6)
    if body.get("newestFirst"):
        return Feature("the order newest_first", 6)
    if "runId" in body:
        return Feature("a run id", 5)
    if body.get("merge"):
        return Feature("a merged declaration", 5)
    if settings.get("observer") or settings.get("jobQueue"):
        return Feature("an observer group" if settings.get("observer") else "the setting jobQueue", 5)
    if "result" in body:
        return Feature("a job result", 4)
    if settings.get("jobHistoryMs"):
        return Feature("a job queue or a job history", 4)
    if any(one.get("unique") or "goqueue-unique" in (one.get("headers") or ()) for one in messages):
        return Feature("a unique job", 4)
    if any(one.get("maxAttempts") for one in messages):
        return Feature("a message with an attempt limit", 3)
    return Feature("a burst", 3) if settings.get("burst") or settings.get("keyBurst") else None


def feature_of_unknown_route(route: str) -> Feature | None:
    """An older broker rejects these routes itself, so they need no lookup."""
    return Feature("job control", 3) if re.match("/v1/groups/[^/]+/(jobs|snooze|topics/[^/]+/job$)", route) else None


def level_of_version(version: str) -> int:
    """Returns the format level of a release that does not report one."""
    return {"0.1": 2, "0.2": 3}.get(".".join(version.split(".")[:2]), 4)
