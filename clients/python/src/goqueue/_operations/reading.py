from datetime import datetime
from typing import Literal

from .._messages import Message, decode
from .._session import Operation, Session, fields, path
from .._time import unix_millis

Start = int | datetime | Literal["earliest", "latest"]

_WAIT_SECONDS = 20


class PartitionReader:
    """The read position in one partition."""

    def __init__(self, session: Session, topic: str, partition: int, start: Start, follow: bool) -> None:
        self._session = session
        self._topic = topic
        self._route = path("topics", topic, "partitions", partition, "messages")
        self._position = fields(from_time=unix_millis("start", start)) if isinstance(start, datetime) else fields(offset=start)
        self._wait = _WAIT_SECONDS if follow else 0
        self.finished = False

    def next_page(self) -> Operation[list[Message]]:
        query = self._position | fields(limit=1000, wait_ms=self._wait * 1000)
        page = yield from self._session.call("GET", self._route, query=query, wait=self._wait)
        # An open transaction stops the position below the high watermark.
        at_end = page["nextOffset"] >= page["highWatermark"] or page["nextOffset"] == self._position.get("offset")
        self.finished = at_end and not self._wait
        # The epoch and the topic id let the broker detect log truncation.
        self._position = fields(offset=page["nextOffset"], last_epoch=page.get("lastEpoch"), topic_id=page["topicId"])
        return [Message(**decode(self._topic, one)) for one in page["messages"]]
