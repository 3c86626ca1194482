import asyncio
import json
import time
from datetime import datetime, timezone
from types import SimpleNamespace
from unittest.mock import Mock

import goqueue
import httpx
from goqueue import _router


def test_a_timeout_dead_letters_only_the_messages_that_have_waited_and_is_forgotten(monkeypatch):
    monkeypatch.setattr(_router, "time", SimpleNamespace(monotonic=lambda: now, time=lambda: now))
    messages = [Mock(header=lambda _: "New", timestamp=datetime.fromtimestamp(at, timezone.utc)) for at in (0, 0, 22, 0, 0)]
    types = _router.UnknownTypes(20)
    for now, offset, is_left in [(0, 0, True), (20, 0, False), (21, 1, False), (22, 2, True), (45, 3, False), (51, 4, True)]:
        assert types.should_leave(messages[offset]) == is_left, f"second {now}"


def test_a_worker_does_not_take_back_a_released_message_before_the_release_window_ends(monkeypatch):
    now, polled_at = 2.499, []
    worker = goqueue.AsyncClient("unused").worker("t", group="g", concurrency=1, visibility=600, keep_key_order=True)
    message = {"topic": "t", "partition": 0, "offset": 0, "timestamp": 0, "priority": "normal", "attempt": 1, "receipt": "r"}

    async def send(_, request):
        nonlocal now
        if request.url.path.endswith("/poll"):
            polled_at.append(now)
            if len(polled_at) == 1:
                return httpx.Response(200, json={"messages": [message | {"headers": {"message-type": "New"}}]})
            worker.stop()
        elif json.loads(request.content).get("unstarted"):
            for _ in range(100):  # A poll that does not wait starts within these turns of the event loop.
                await asyncio.sleep(0)
            now = 2.5
        return httpx.Response(200, json={"messages": []})

    monkeypatch.setattr(httpx.AsyncClient, "send", send)
    monkeypatch.setattr(time, "time", lambda: now)
    asyncio.run(worker.run(goqueue.Router()))
    assert polled_at == [2.499, 2.5]


def test_a_worker_passes_a_backlog_of_an_unknown_type_in_a_few_polls(monkeypatch):
    """Offsets 0 to 49 have an unknown type. Of the known messages, the worker keeps one for its only slot."""
    backlog, polls, handled, released = list(range(53)), [], [], []
    worker = goqueue.AsyncClient("unused").worker("t", group="g", concurrency=1, visibility=600, keep_key_order=True)
    common = {"topic": "t", "partition": 0, "timestamp": 0, "priority": "normal", "attempt": 1}

    async def send(_, request):
        body, offsets = json.loads(request.content), []
        if request.url.path.endswith("/poll"):
            offsets, backlog[:] = backlog[: body["max"]], backlog[body["max"] :]
            polls.append(len(offsets))
        elif body.get("unstarted"):
            released.extend(map(int, body["receipts"]))
        messages = [{"offset": one, "receipt": str(one), "headers": {"message-type": "New" if one < 50 else "Old"}} for one in offsets]
        return httpx.Response(200, json={"messages": [common | one for one in messages]})

    async def handle(message):
        if message.offset < 50:
            raise goqueue.UnknownMessageType
        handled.append(message.offset)
        worker.stop()

    monkeypatch.setattr(httpx.AsyncClient, "send", send)
    monkeypatch.setattr(time, "time", lambda: 1.9)
    asyncio.run(worker.run(handle))
    assert len(polls) <= 4
    assert handled == [50]
    assert sorted(released) == [*range(50), 51, 52]
