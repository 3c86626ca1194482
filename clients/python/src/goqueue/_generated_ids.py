"""Keeps generated message ids away from partitions that cannot commit."""

import uuid
from collections.abc import Iterable
from typing import Any

from ._errors import GoQueueError

_UNAVAILABLE = {"NOT_LEADER", "NOT_ENOUGH_REPLICAS", "DISK_FULL"}
# More rejections than this suggest that no partition can commit, so further retries use the backoff.
_IMMEDIATE_RETRIES = 32


class GeneratedIds:
    """The id of a keyless message determines its partition, so a new id gives a rejected message another partition.

    A message keeps its id once an attempt may have stored it, because only that partition can recognize the duplicate.
    """

    def __init__(self) -> None:
        self._movable: set[str] = set()
        self._retries = 0

    def add_to(self, body: dict[str, Any]) -> None:
        """Gives a message an id unless it has one."""
        if "messageId" not in body:
            body["messageId"] = uuid.uuid4().hex
            if not any(name in body for name in ("key", "keyBase64", "scheduleKey", "partition")):
                self._movable.add(body["messageId"])

    def renew(self, failures: Iterable[tuple[dict[str, Any], GoQueueError]]) -> bool:
        """Records the failed messages of one attempt. Returns whether ids have changed and the retry needs no backoff."""
        has_changed = False
        for body, error in failures:
            if error.outcome_unknown:
                self._movable.discard(body["messageId"])
            elif error.code in _UNAVAILABLE and body["messageId"] in self._movable:
                self._movable.remove(body["messageId"])
                body["messageId"] = uuid.uuid4().hex
                self._movable.add(body["messageId"])
                has_changed = True
        self._retries += has_changed
        return has_changed and self._retries <= _IMMEDIATE_RETRIES
