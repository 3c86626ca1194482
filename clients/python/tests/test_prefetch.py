"""With one handler slot, the first three polls return offset 0, offsets 1 and 2, and offsets 3 to 6."""

import json
import threading
from collections import deque
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import httpx
import pytest
from goqueue import Client, LeasedMessage, OutgoingMessage, _prefetch, _worker
from support import lag, running, until

Polls = list[dict[str, Any]]


@pytest.fixture
def polls(monkeypatch: pytest.MonkeyPatch) -> Polls:
    """Records the polls. Every handler counts as quick, whatever the load of the machine."""
    seen: Polls = []
    send = httpx.AsyncClient.send

    async def record(http: httpx.AsyncClient, request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/poll"):
            seen.append(json.loads(request.content))
        return await send(http, request)

    monkeypatch.setattr(httpx.AsyncClient, "send", record)
    monkeypatch.setattr(_prefetch, "_BATCH_SECONDS", 600)
    return seen


@pytest.fixture
def no_deadline(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (_prefetch, _worker):
        monkeypatch.setattr(module, "MAX_WAIT_SECONDS", 600)


@pytest.mark.usefixtures("no_deadline")
@pytest.mark.parametrize(
    ("options", "sizes"),
    [({}, [1, 2, 4, 8]), ({"prefetch": 3}, [1, 2, 3, 3]), ({"prefetch": 0}, [1] * 4), ({"keep_key_order": True}, [1] * 4)],
)
def test_polls_grow_and_only_small_ones_wait(client: Client, topic: str, polls: Polls, options: dict[str, Any], sizes: list[int]) -> None:
    client.publish_batch(topic, map(OutgoingMessage, range(15)))
    seen: list[LeasedMessage] = []
    with running(client, topic, seen.append, concurrency=1, **options):
        until(lambda: len(seen) >= 15 and lag(client, topic) == 0 and polls[-1]["waitMs"] > 0)
    assert [one.json() for one in seen] == list(range(15))
    assert [(one["max"], one["waitMs"] > 0) for one in polls[:4]] == [(size, size <= 2) for size in sizes]
    assert [len(one["ackReceipts"]) for one in polls[1:5]] == sizes


@pytest.mark.parametrize("slow", [4, 6])
def test_a_slow_job_holds_neither_unstarted_messages_nor_acknowledgements(client: Client, topic: str, polls: Polls, slow: int) -> None:
    client.publish_batch(topic, map(OutgoingMessage, range(10)))
    started, gate = threading.Event(), threading.Event()
    others: list[LeasedMessage] = []

    def handle(message: LeasedMessage) -> None:
        if message.json() == slow:
            started.set()
            gate.wait(120)

    with running(client, topic, handle, concurrency=1, visibility=3600):
        until(started.is_set)
        assert polls[1]["max"] == 2
        with running(client, topic, others.append):
            until(lambda: lag(client, topic) == 1)
        gate.set()
    assert sorted((one.json(), one.attempt) for one in others) == [(number, 1) for number in range(slow + 1, 10)]


@pytest.mark.usefixtures("no_deadline")
def test_stop_releases_the_prefetched_messages(client: Client, topic: str, polls: Polls) -> None:
    client.publish_batch(topic, map(OutgoingMessage, range(7)))
    worker = client.worker(topic, group=topic, concurrency=1, visibility=3600)
    worker.run(lambda message: worker.stop() if message.json() == 4 else None)
    assert (polls[-1]["max"], client.describe_group(topic)[0].in_flight) == (4, 0)
    others: list[LeasedMessage] = []
    with running(client, topic, others.append):
        until(lambda: lag(client, topic) == 0)
    assert sorted((one.json(), one.attempt) for one in others) == [(5, 1), (6, 1)]


@pytest.mark.parametrize(("handler_seconds", "elapsed", "demand", "starts"), [(0, 0, 200, True), (0, 0.2, 25, False), (0.2, 0, 0, True)])
def test_the_queue_follows_the_speed_of_the_handlers(
    monkeypatch: pytest.MonkeyPatch, handler_seconds: float, elapsed: float, demand: int, starts: bool
) -> None:
    now = 0.0
    monkeypatch.setattr(_prefetch, "time", SimpleNamespace(monotonic=lambda: now))
    queue = _prefetch.PrefetchQueue(1000)
    queue.fill([deque([Mock()])])
    for _ in range(100):
        queue.count_handler(handler_seconds)
    now = elapsed
    assert (queue.take_demand(), queue.take() is not None) == (demand, starts)


@pytest.mark.parametrize("prefetch", [-1, 1001, 0.5])
def test_an_invalid_prefetch_is_rejected(client: Client, prefetch: Any) -> None:
    with pytest.raises(ValueError, match="from 0 to 1000"):
        client.worker("t", group="g", prefetch=prefetch)
