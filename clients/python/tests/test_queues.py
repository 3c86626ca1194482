import asyncio
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import pytest
from goqueue import AsyncClient, Client, GoQueueError, JobResultError, LeasedMessage, OutgoingMessage, Retry, Worker
from support import running, until


def create_queues(client: Client, name: str, *sizes: int) -> list[str]:
    queues = [f"{name}-{i}" for i in range(len(sizes))]
    for queue, size in zip(queues, sizes, strict=True):
        client.create_queue(queue, partitions=1)
        client.publish_batch(queue, [OutgoingMessage("job")] * size)
    return queues


@contextmanager
def serving(client: Client, handler: Callable[[LeasedMessage], object], **options: Any) -> Iterator[Worker]:
    worker = client.worker(**options)
    with ThreadPoolExecutor(1) as pool:
        finished = pool.submit(worker.run, handler)
        try:
            yield worker
        finally:
            worker.stop()
            finished.result(60)


def test_busy_queues_share_one_slot_and_each_job_ends_in_its_own_queue(client: Client, url: str, name: str) -> None:
    queues = create_queues(client, name, 0, 200, 3)
    order: list[str] = []
    slot = asyncio.Lock()
    short_queue_done = asyncio.Event()
    overlaps: list[bool] = []

    async def handle(job: LeasedMessage) -> None:
        overlaps.append(slot.locked())
        async with slot:
            order.append(job.topic)
            await asyncio.sleep(0.02)
        job.set_result(job.group)
        if order.count(queues[2]) == 3:
            short_queue_done.set()

    async def main() -> None:
        async with AsyncClient(url) as other:
            worker = other.worker(queues=queues, concurrency=1)
            working = asyncio.create_task(worker.run(handle))
            await asyncio.wait_for(short_queue_done.wait(), 30)
            assert await (await other.enqueue(queues[0], "late")).result(30) == queues[0]
            worker.stop()
            await working

    asyncio.run(main())
    assert len(order) < 100
    assert not any(overlaps)


def test_a_worker_with_full_slots_keeps_no_other_leases_and_a_stop_waits_for_its_handlers(client: Client, name: str) -> None:
    queues = create_queues(client, name, 5, 5, 0)
    started: list[LeasedMessage] = []
    finish = threading.Event()

    def handle(job: LeasedMessage) -> None:
        started.append(job)
        finish.wait(30)

    def count(state: str) -> int:
        return sum(getattr(client.count_jobs(queue), state) for queue in queues)

    with serving(client, handle, queues=queues, concurrency=2) as worker:
        until(lambda: len(started) == 2)
        client.enqueue(queues[2], "late")
        until(lambda: count("waiting") == 9)
        worker.stop()
        finish.set()
    assert (len(started), count("running"), count("waiting")) == (2, 0, 9)


def test_a_missing_queue_does_not_stop_the_others_and_an_invalid_one_does(client: Client, name: str) -> None:
    [queue] = create_queues(client, name, 0)
    with serving(client, lambda job: job.set_result("done"), queues=[f"{name}-missing", queue]):
        assert client.enqueue(queue, "a").result(30) == "done"
    with pytest.raises(GoQueueError, match="INVALID_"):
        client.worker(queues=["not a name", queue]).run(print)


@pytest.mark.parametrize("options", [{}, {"queues": [""]}, {"queues": "a", "group": "a"}, {"queues": "a", "topics": "a"}, {"topics": "a"}])
def test_a_worker_needs_either_queues_or_topics_and_a_group(client: Client, options: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="queues"):
        client.worker(**options)


def test_a_worker_of_an_undeclared_group_logs_the_warning_once(client: Client, name: str, caplog: pytest.LogCaptureFixture) -> None:
    [queue] = create_queues(client, name, 3)
    seen: list[LeasedMessage] = []
    with running(client, queue, seen.append, group=f"{name}-other", concurrency=1, prefetch=0):
        until(lambda: len(seen) == 3)
    assert [record.levelname for record in caplog.records if queue in record.getMessage()] == ["WARNING"]


def test_a_handler_knows_its_last_attempt_and_a_large_result_fails_the_job_once(client: Client, name: str) -> None:
    [queue] = create_queues(client, name, 0)
    seen: list[tuple[str | None, bool]] = []

    def handle(job: LeasedMessage) -> None:
        seen.append((job.message_id, job.is_last_attempt))
        job.set_result(job.text)
        raise Retry(0)

    with serving(client, handle, queues=queue):
        with pytest.raises(JobResultError, match="is dead"):
            client.enqueue(queue, "a", message_id="failing", max_attempts=2).result(30)
        with pytest.raises(JobResultError, match="is dead: the result has 5002 bytes"):
            client.enqueue(queue, "x" * 5000, message_id="large").result(30)
    assert seen == [("failing", False), ("failing", True), ("large", False)]


def test_dead_jobs_are_listed_newest_first_and_lists_and_selections_filter_by_type(client: Client, name: str) -> None:
    [queue] = create_queues(client, name, 0)

    def ids(state: Any, **options: Any) -> list[str | None]:
        return [job.message.message_id for job in client.list_jobs(queue, state, **options).jobs if job.message]

    for message_id, kind in [("a", "Mail"), ("b", "Sms"), ("c", "Mail")]:
        client.enqueue(queue, "", message_id=message_id, headers={"message-type": kind})
    assert ids("waiting", type="Sms") == ["b"]
    client.dead_letter_jobs(queue, queue, state="waiting", type="Mail")
    until(lambda: len(ids("dead")) == 2)
    assert ids("dead", newest_first=True) == ids("dead")[::-1]
    assert ids("waiting") == ["b"]
