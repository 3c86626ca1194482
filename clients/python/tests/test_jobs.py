import asyncio
import threading
import time

import pytest
from goqueue import AsyncClient, GoQueueError, OutgoingMessage, Snooze
from support import lag, running, texts, until


def test_a_retrying_job_is_retried_now_until_its_own_attempt_limit(client, topic):
    client.declare_group(topic, topic, retry_schedule=[7200], max_attempts=9, rate="100/s", burst=10)
    client.publish(topic, "a", message_id="m", max_attempts=2)
    with running(client, topic, lambda _: 1 / 0):
        [job] = until(lambda: client.list_jobs(topic, "retrying").jobs)
        assert (job.attempts, job.max_attempts, job.message.value) == (1, 2, b"a")
        assert "ZeroDivisionError" in job.error
        assert client.cancel_jobs(topic, topic, state="retrying", error="zero", dry_run=True)[0].changed
        assert [one.job.state for one in client.retry_jobs(topic, topic, message_ids=["other"])] == ["unknown"]
        assert client.retry_jobs(topic, topic, message_ids=["m"])[0].changed
        until(lambda: client.count_jobs(topic).dead == 1)
    with pytest.raises(GoQueueError, match="UNKNOWN_JOB"):
        client.get_job(topic, topic, message_id="other")


def test_a_snooze_uses_no_attempt(client, topic):
    client.declare_group(topic, topic, max_attempts=1)
    client.publish(topic, "a")
    attempts = []

    def handle(message):
        attempts.append(message.attempt)
        if len(attempts) == 1:
            raise Snooze(3600, "429")

    with running(client, topic, handle):
        [job] = until(lambda: client.list_jobs(topic, "delayed").jobs)
        assert job.error == "429"
        client.retry_jobs(topic, topic, positions=[job.position])
        until(lambda: lag(client, topic) == 0)
    assert attempts == [1, 1]


def test_a_cancelled_job_keeps_its_key_until_its_thread_returns(client, topic):
    client.declare_group(topic, topic, key_concurrency=1, visibility=6)
    stored = client.publish_batch(topic, [OutgoingMessage(text, key="k") for text in "ab"])
    seen, gate = [], threading.Event()

    def handle(message):
        seen.append(message.text)
        if message.text == "a":
            message.report_progress("3 of 12")
            until(lambda: message.cancelled)
            message.report_progress("cleaning up")
            gate.wait(60)

    def first():
        return client.get_job(topic, topic, position=(0, stored[0].offset))

    with running(client, topic, handle):
        until(lambda: first().progress == "3 of 12")
        client.cancel_jobs(topic, topic, state="running")
        until(lambda: first().progress == "cleaning up")
        assert (first().cancelling, seen) == (True, ["a"])
        gate.set()
        until(lambda: lag(client, topic) == 0)
    assert (seen, first().state) == (["a", "b"], "cancelled")


def test_cancelling_a_job_cancels_its_task(url, client, topic):
    client.publish(topic, "a", message_id="m")

    async def main():
        async with AsyncClient(url) as broker:
            worker = broker.worker(topic, group=topic, visibility=6)

            async def handle(message):
                try:
                    await broker.cancel_jobs(topic, topic, positions=[(message.partition, message.offset)])
                    await asyncio.sleep(60)
                finally:
                    worker.stop()

            await worker.run(handle)

    asyncio.run(main())
    assert client.get_job(topic, topic, message_id="m").state == "cancelled"


def test_a_job_that_is_cancelled_while_it_waits_for_its_key_does_not_start(client, topic):
    client.publish_batch(topic, [OutgoingMessage(text, key="k", message_id=text) for text in "abc"])
    seen = []

    def handle(message):
        seen.append(message.text)
        if message.text == "a":
            time.sleep(1.1)
            client.cancel_jobs(topic, topic, message_ids=["b"])

    with running(client, topic, handle, keep_key_order=True, visibility=600):
        until(lambda: "c" in seen)
    assert seen == ["a", "c"]


def test_a_paused_schedule_runs_on_request(client, topic):
    client.upsert_schedule(topic, "report", "now", cron="0 9 29 2 *")
    client.pause_schedule(topic, "report")
    client.run_schedule(topic, "report")
    assert until(lambda: texts(client, topic)) == ["now"]
    [schedule] = client.list_schedules(topic)
    assert schedule.paused
    assert schedule.last_run is not None
    client.resume_schedule(topic, "report")
    assert not client.list_schedules(topic)[0].paused
