import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx
import pytest
from goqueue import AsyncClient, Client
from goqueue._result_waits import MAX_LOOKUPS
from support import until

FINISHED = dict(topic="t", partition=0, offset=0, state="finished", attempts=1, scheduled=False, cancelling=False, result="1")
WAITS = MAX_LOOKUPS + 10


def assert_bounded(in_flight: list[httpx.Request]) -> None:
    assert len(in_flight) == MAX_LOOKUPS
    assert min(int(request.url.params["waitMs"]) for request in in_flight) <= 500


def test_many_result_waits_of_tasks_take_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        sent, ended = [], asyncio.Event()

        async def send(_: Any, request: httpx.Request) -> httpx.Response:
            sent.append(request)
            await ended.wait()
            return httpx.Response(200, json=FINISHED)

        monkeypatch.setattr(httpx.AsyncClient, "send", send)
        client = AsyncClient()
        waits = asyncio.gather(*(client.job_handle("t", str(i)).result() for i in range(WAITS)))
        await asyncio.sleep(0)
        assert_bounded(sent)
        ended.set()
        assert await waits == [1] * WAITS

    asyncio.run(main())


def test_many_result_waits_of_threads_take_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    sent, ended = [], threading.Event()

    def send(_: Any, request: httpx.Request) -> httpx.Response:
        sent.append(request)
        ended.wait(60)
        return httpx.Response(200, json=FINISHED)

    monkeypatch.setattr(httpx.Client, "send", send)
    client = Client()
    with ThreadPoolExecutor(WAITS) as pool:
        waits = [pool.submit(client.job_handle("t", str(i)).result) for i in range(WAITS)]
        until(lambda: len(sent) >= MAX_LOOKUPS)
        in_flight = list(sent)
        ended.set()
    assert_bounded(in_flight)
    assert [wait.result() for wait in waits] == [1] * WAITS
