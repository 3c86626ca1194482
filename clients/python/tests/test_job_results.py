import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import httpx
import pytest
from goqueue import AsyncClient, Client, GoQueueError, JobResultError, LeasedMessage, OutgoingMessage, Reject
from goqueue._operations import job_queues, jobs
from goqueue._session import Session
from support import running, until


@pytest.fixture
def queue(client: Client, name: str) -> str:
    client.create_queue(name, partitions=1)
    return name


def test_create_queue_is_idempotent_and_rejects_a_different_topic_or_group(client: Client, name: str) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(client.create_queue, [name] * 3))
    job = client.enqueue(name, "a")
    assert job.get().max_attempts == 10
    client.declare_group(name, f"*{name}", max_attempts=3)
    client.create_queue(name)
    assert job.get().max_attempts == 3
    client.declare_group(name, name, merge=True)
    assert job.get().max_attempts == 3
    client.declare_group(name, name)
    assert job.get().max_attempts == 10
    with pytest.raises(GoQueueError, match="set its jobHistoryMs"):
        client.create_queue(client.create_topic(f"{name}-plain").name)
    with pytest.raises(GoQueueError, match="add the topic"):
        client.create_queue(f"{name}-other", group=name)


def test_create_queue_declares_a_group_that_a_worker_has_created_first(client: Client, name: str) -> None:
    client.create_topic(name, job_history_ms=600_000)
    client.publish(name, "a")
    with running(client, name, handler := Mock(return_value=None)):
        until(lambda: handler.called)
    client.create_queue(name)
    assert client.enqueue(name, "b").get().max_attempts == 10


def test_each_kind_of_acknowledgement_stores_the_result(client: Client, queue: str) -> None:
    def handle(message: LeasedMessage) -> str:
        with pytest.raises(ValueError, match="4098 bytes"):
            message.set_result("é" * 2048)
        if message.text != "returned":
            message.set_result(message.text)
        if message.text == "transaction":
            with client.transaction(queue) as transaction:
                transaction.ack(message)
        return "ignored"

    values = ["7", "transaction", "é" * 2047]
    stored = client.publish_batch(queue, map(OutgoingMessage, [*values, "returned"]))
    with running(client, queue, handle):
        assert [client.job_handle(queue, one.message_id).result(30) for one in stored] == [*values, None]
    assert [job.ended_at is not None for job in client.list_jobs(queue, "finished").jobs] == [True] * 4


@pytest.mark.parametrize("in_transaction", [False, True])
def test_a_rejected_result_fails_the_attempt(client: Client, topic: str, in_transaction: bool) -> None:
    def handle(message: LeasedMessage) -> None:
        message.set_result(1)
        if in_transaction:
            with client.transaction(topic) as transaction:
                transaction.ack(message)

    client.publish(topic, "a")
    with running(client, topic, handle):
        assert "history" in until(lambda: client.peek_dead_letters(topic))[0].reason.lower()


def test_a_unique_id_is_a_duplicate_until_its_job_ends(client: Client, url: str, queue: str) -> None:
    async def follow() -> None:
        async with AsyncClient(url) as other:
            job, second = [await other.enqueue(queue, "a", message_id="u", unique=True, delay=600) for _ in range(2)]
            assert (job.duplicate, second.duplicate) == (False, True)
            with pytest.raises(JobResultError) as caught:
                await job.result(0.05)
            assert (caught.value.reason, caught.value.job.state) == ("timeout", "delayed")
            assert (await job.cancel()).changed
            with pytest.raises(JobResultError, match="is cancelled"):
                await job.result(30)
            assert not (await other.enqueue(queue, "a", message_id="u", unique=True, delay=600)).duplicate
            assert ((await job.cancel()).changed, (await job.get()).state) == (False, "cancelled")
            assert await other.run_job_now(queue, queue, message_id="u")
            assert await other.job_handle(queue, "u").result(30) == {"a": 1}
            assert not await other.run_job_now(queue, queue, message_id="u")

    with running(client, queue, lambda message: message.set_result({"a": 1})):
        asyncio.run(follow())
    with pytest.raises(ValueError, match="needs a message_id"):
        client.enqueue(queue, "a", unique=True)


def test_one_dead_job_is_redriven(client: Client, queue: str) -> None:
    other, job = client.enqueue(queue, "a"), client.enqueue(queue, "b")
    with running(client, queue, Mock(side_effect=[Reject("broken"), Reject("broken"), None])):
        assert client.get_job(queue, queue, message_id=other.id, wait=30).state == "dead"
        with pytest.raises(JobResultError, match="is dead: broken"):
            job.result(30)
        assert client.redrive_job(queue, queue, message_id=job.id).count == 1
        assert job.result(30) is None
    assert client.redrive_job(queue, queue, message_id=job.id).count == 0
    assert other.get().state == "dead"


def test_a_unique_schedule_does_not_run_while_a_paused_group_has_its_job_pending(client: Client, queue: str) -> None:
    client.pause_group(queue)
    client.upsert_schedule(queue, "s", "a", every=3600, unique=True)
    with running(client, queue, lambda _: None):
        client.run_schedule(queue, "s")
        with pytest.raises(GoQueueError, match="PRECONDITION_FAILED"):
            client.run_schedule(queue, "s")
        client.resume_group(queue)
        until(lambda: client.list_schedules(queue)[0].last_outcome == "finished")


def test_jobs_and_messages_serialize_to_readable_json(client: Client, queue: str) -> None:
    job = client.enqueue(queue, "é", key=b"\xff")
    with running(client, queue, lambda message: message.set_result(json.dumps([message.to_dict(), job.get().to_dict()]))):
        leased, described = json.loads(job.result(30))
    for one in (leased, described["message"]):
        assert (one["key_base64"], one["value"], one["message_id"], one.get("receipt")) == ("/w==", "é", job.id, None)


@pytest.mark.parametrize(
    ("outcome", "ending", "text"), [({"result": "plain text"}, StopIteration, "plain text"), ({"resultHidden": True}, JobResultError, "consume")]
)
def test_result_continues_after_an_outage(url: str, outcome: dict[str, object], ending: type[Exception], text: str) -> None:
    job = dict(topic="t", partition=0, offset=0, state="finished", attempts=1, scheduled=False, cancelling=False)
    operation = job_queues.result(job_queues.JobScope(Session(url, None, None, 60), "g", "t", "id"))
    next(operation)
    assert operation.send(httpx.ConnectError("down")) > 0
    next(operation)
    with pytest.raises(ending, match=text):
        operation.send(httpx.Response(200, json=job | outcome))


def test_dead_lettering_waits_for_a_slow_page(url: str) -> None:
    request = next(jobs.dead_letter_jobs(Session(url, None, None, 60), "g", "t", state="waiting"))
    assert request.extensions["timeout"]["read"] > 30


def test_a_token_stays_a_duplicate_after_its_run_has_ended(client: Client, queue: str) -> None:
    client.enqueue(queue, "a", message_id="u", unique=True, token="first").cancel()
    repeated, other = (client.enqueue(queue, "a", message_id="u", unique=True, token=token) for token in ("first", "second"))
    assert (repeated.duplicate, repeated.get().state, other.duplicate) == (True, "cancelled", False)
    for unique, token in ((True, ""), (False, "first")):
        with pytest.raises(ValueError, match="token"):
            client.enqueue(queue, "a", message_id="u", unique=unique, token=token)


def test_a_handle_an_action_and_a_redrive_stay_with_one_run(client: Client, queue: str) -> None:
    seen = client.enqueue(queue, "a", message_id="u", unique=True)
    latest = client.job_handle(queue, "u")
    run_id = latest.get().run_id
    client.dead_letter_jobs(queue, queue, message_ids=["u"])
    later = client.enqueue(queue, "a", message_id="u", unique=True)
    for job in (seen, client.job_handle(queue, "u", run_id=run_id)):
        assert (job.cancel().changed, job.get().state, job.run_id) == (False, "dead", run_id)
    assert client.redrive_job(queue, queue, message_id="u", run_id=run_id).count == 1
    assert len(client.cancel_jobs(queue, queue, message_ids=["u"], run_id=run_id)) == 1
    assert (seen.get().state, later.get().state, latest.get().state) == ("cancelled", "waiting", "waiting")


def test_a_redrive_by_id_finds_a_dead_run_behind_a_later_run(client: Client, queue: str) -> None:
    client.enqueue(queue, "a", message_id="u", unique=True)
    client.dead_letter_jobs(queue, queue, message_ids=["u"])
    client.enqueue(queue, "b", message_id="u", unique=True).cancel()
    assert client.redrive_job(queue, queue, message_id="u").count == 1
