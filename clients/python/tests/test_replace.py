import asyncio
import re
from typing import Any

import pytest
from goqueue import AsyncClient, Client, GoQueueError, JobResultError, OutgoingMessage
from support import running, until


@pytest.fixture
def queue(client: Client, name: str) -> str:
    client.create_queue(name, partitions=1)
    return name


def test_the_handle_of_a_replaced_run_says_so_and_leads_to_the_run_that_ran(client: Client, url: str, queue: str) -> None:
    first = client.enqueue(queue, "1", message_id="sync", replace=True)
    second = client.enqueue(queue, "2", message_id="sync", replace=True, token="second")
    assert client.enqueue(queue, "2", message_id="sync", replace=True, token="second").duplicate
    assert not client.publish_batch(queue, [OutgoingMessage("3", message_id="sync", replace=True)])[0].duplicate
    with pytest.raises(JobResultError, match="did not end"):
        first.result(0)

    with running(client, queue, lambda job: job.set_result(job.text)):
        assert first.result(30) == first.result(0) == "3"
    assert len(client.list_jobs(queue, "finished").jobs) == 1
    successor = first.successor()
    assert successor is not None
    assert (first.get().state, first.get().replaced_by, successor.run_id) == ("cancelled", second.get().run_id, second.run_id)

    async def states() -> list[str]:
        async with AsyncClient(url) as other:
            handle = other.job_handle(queue, "sync", run_id=first.run_id)
            found = []
            while following := await handle.successor():
                handle = following
                found.append((await handle.get()).state)
            return found

    assert asyncio.run(states()) == ["cancelled", "finished"]


def test_a_replacing_job_debounces_a_delayed_run(client: Client, queue: str) -> None:
    first, second = (client.enqueue(queue, value, message_id="sync", replace=True, delay=3600) for value in "12")
    assert (first.get().state, second.get().state, first.get().replaced_by) == ("cancelled", "delayed", second.run_id)


def test_replace_needs_an_id_and_implies_unique(client: Client, name: str) -> None:
    for send in (client.publish, client.enqueue):
        with pytest.raises(ValueError, match="needs a message_id"):
            send(name, "", replace=True)
        with pytest.raises(ValueError, match="replace implies unique"):
            send(name, "", message_id="sync", replace=True, unique=False)


@pytest.mark.parametrize("option", [{"unique": True}, {"replace": True}])
def test_a_keyless_unique_job_has_no_schedule_key_and_no_transaction(client: Client, name: str, option: dict[str, Any]) -> None:
    client.create_queue(name, partitions=2)
    with pytest.raises(GoQueueError, match="INVALID_ARGUMENT"):
        client.publish(name, "", message_id="sync", delay=1, schedule_key="key", **option)
    with pytest.raises(GoQueueError, match="INVALID_ARGUMENT"), client.transaction(name) as transaction:
        transaction.publish(name, "", message_id="sync", **option)


def test_the_id_of_a_schedule_reaches_its_runs(client: Client, queue: str) -> None:
    for schedule, message_id, unique in [("a", "report", False), ("b", "sync", True), ("c", None, False)]:
        client.upsert_schedule(queue, schedule, "", cron="0 9 29 2 *", message_id=message_id, unique=unique)
        client.run_schedule(queue, schedule)
    until(lambda: len(list(client.read(queue, 0))) == 3)
    assert [re.sub(r":\d+:manual$", ":DUE", run.message_id or "") for run in client.read(queue, 0)] == ["report", "sync", "c:DUE"]


def test_a_batch_cannot_replace_one_id_both_with_and_without_a_delay(client: Client, queue: str) -> None:
    batch = [OutgoingMessage("old", message_id="a", replace=True, delay=1), OutgoingMessage("new", message_id="a", replace=True)]
    with pytest.raises(GoQueueError, match="both with and without a delay"):
        client.publish_batch(queue, batch)
