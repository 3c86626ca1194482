import asyncio
import multiprocessing
import signal
import threading

import pytest
from goqueue import AsyncClient, GoQueueError, OutgoingMessage, Reject, Retry
from support import lag, running, texts, until


def test_handlers_run_concurrently_up_to_the_limit(client, topic):
    client.publish_batch(topic, map(OutgoingMessage, range(9)))
    started, gate = [], threading.Event()
    with running(client, topic, lambda message: (started.append(message.json()), gate.wait(60)), concurrency=3):
        until(lambda: len(started) >= 3)
        assert client.describe_group(topic)[0].in_flight == 3
        gate.set()
        until(lambda: lag(client, topic) == 0)
    assert sorted(started) == list(range(9))


def test_a_failure_does_not_count_as_an_attempt_of_the_later_messages_of_its_key(client, topic):
    client.publish_batch(topic, [OutgoingMessage(text, key="k") for text in "ab"])
    seen = []

    def handle(message):
        seen.append((message.text, message.attempt))
        if seen == [("a", 1)]:
            raise Retry(0)

    with running(client, topic, handle, keep_key_order=True):
        until(lambda: len(seen) >= 3)
    assert seen == [("a", 1), ("a", 2), ("b", 1)]


def test_sigterm_ends_a_process_that_a_handler_has_forked(client, topic):
    client.publish(topic, "a")
    worker, forks, exit_codes = client.worker(topic, group=topic), multiprocessing.get_context("fork"), []

    def handle(_):
        started = forks.Event()
        child = forks.Process(target=lambda: (started.set(), threading.Event().wait(30)))
        child.start()
        started.wait(60)
        child.terminate()
        child.join()
        exit_codes.append(child.exitcode)
        worker.stop()

    worker.run(handle)
    assert exit_codes == [-signal.SIGTERM]


def test_a_generator_is_not_a_handler(client, topic):
    def handle(message):
        yield message

    with pytest.raises(TypeError, match="generator"):
        client.worker(topic, group=topic).run(handle)


def test_lease_is_renewed(client, topic):
    client.publish(topic, "slow")
    client.publish(topic, "after the first lease", delay=5)
    seen = []
    with running(client, topic, lambda message: (seen.append(message.text), until(lambda: len(seen) > 1)), visibility=3):
        until(lambda: len(seen) > 1)
    assert (seen, lag(client, topic)) == (["slow", "after the first lease"], 0)


def test_waits_for_its_topic(client, name, caplog):
    seen = []
    with running(client, name, seen.append):
        until(lambda: "waiting for its topic" in caplog.text)
        client.create_topic(name)
        client.publish(name, "a")
        assert until(lambda: seen)[0].text == "a"


def test_continues_with_its_other_topics_while_one_is_missing(client, topic):
    later, seen = f"{topic}-later", []
    with running(client, [later, topic], seen.append, group=topic):
        client.publish(topic, "a")
        until(lambda: seen)
        client.create_topic(later)
        client.publish(later, "b")
        until(lambda: len(seen) == 2)


def test_a_retry_beyond_the_longest_delay_is_an_error():
    assert Retry(7 * 86400).delay == 7 * 86400
    with pytest.raises(ValueError, match="at most 7 days"):
        Retry(7 * 86400 + 1)


def test_failures_are_dead_lettered_with_their_reasons_and_redriven(client, topic, caplog):
    def failing_handler(message):
        if message.json() == 4:
            until(lambda: message.cancelled)
        raise [ValueError("x" * 50), Reject("no stock"), Retry(0.01, "later"), StopIteration(), KeyError()][message.json()]

    assert (client.peek_dead_letters(topic), client.redrive(topic).count) == ([], 0)
    client.publish_batch(topic, map(OutgoingMessage, ["{", 0, 1, 2, 3, 4]))
    with running(client, topic, failing_handler, handler_timeout=2):
        until(lambda: len(client.peek_dead_letters(topic)) == 6)
    letters = {one.text: one for one in client.peek_dead_letters(topic)}
    assert "not valid JSON" in letters["{"].reason
    assert letters["0"].reason.startswith("ValueError") and "failing_handler" in letters["0"].reason and "failing_handler" in caplog.text
    assert (letters["1"].reason, letters["2"].reason, letters["2"].attempts, letters["2"].group) == ("no stock", "later", 2, topic)
    assert "handler_timeout" in letters["4"].reason

    assert client.redrive(topic, reason="handler_timeout").count == 1
    until(lambda: {one.text for one in client.peek_dead_letters(topic)} == set("{0123"))
    assert client.discard_dead_letters(topic).count == 5
    seen = []
    with running(client, topic, seen.append):
        assert until(lambda: seen)[0].text == "4"


def test_misspelled_topic_has_no_empty_dead_letter_list(client):
    with pytest.raises(GoQueueError, match="UNKNOWN_TOPIC"):
        client.peek_dead_letters("missing")


def test_stop_releases_the_message_of_a_hanging_handler(client, topic):
    client.publish(topic, "a")
    seen = []
    with running(client, topic, lambda message: (seen.append(message), until(lambda: message.cancelled)), stop_timeout=0, visibility=3600):
        until(lambda: seen)
    with running(client, topic, seen.append):
        until(lambda: len(seen) == 2)
    assert lag(client, topic) == 0


def test_declared_group_has_its_own_attempts_and_dead_letter_topic(client, topic):
    client.publish(topic, "before")
    for attempts in (1, 3):
        client.declare_group(
            topic, topic, start="latest", max_attempts=attempts, retry_schedule=[0.01], dead_letter_topic=f"own-{topic}.dlq"
        )
    client.publish(topic, "after")
    with running(client, topic, lambda _: 1 / 0):
        letters = until(lambda: client.peek_dead_letters(f"own-{topic}.dlq"))
    assert [(one.text, one.attempts) for one in letters] == [("after", 3)]


def test_a_declaration_logs_the_setting_that_it_removes(client, topic, caplog):
    for settings in ({"filter": "key == 'a'"}, {}, {}):
        client.declare_group(topic, topic, **settings)
    assert caplog.messages == [f"The declaration changed group {topic}. filter: key == 'a' -> none"]


def test_a_filter_and_a_limit_select_the_delivered_messages(client, topic):
    client.declare_group(topic, topic, filter='key == "a"', key_rate="1/h", concurrency=5)
    for key in "baa":
        client.publish(topic, key, key=key)
    seen = []
    with running(client, topic, lambda message: seen.append(message.text)):
        until(lambda: any((one.throttled_by, one.lag) == ("keyRate", 1) for one in client.describe_group(topic)))
    assert seen == ["a"]


def test_asyncio_worker_copies_in_transactions_and_drains_when_cancelled(client, url, topic):
    output = client.create_topic(f"{topic}-out", partitions=1).name

    async def main():
        async with AsyncClient(url) as other:
            retried, gate = asyncio.Semaphore(0), asyncio.Event()

            async def copy(message):
                if message.attempt == 2:
                    retried.release()
                    await gate.wait()
                async with other.transaction(topic) as transaction:
                    await transaction.publish(output, message.value)
                    await transaction.ack(message)
                    if message.attempt == 1:
                        raise ValueError("the first attempt fails")

            await asyncio.gather(*(other.publish(topic, text) for text in "abc"))
            task = asyncio.create_task(other.worker(topic, group=topic).run(copy))
            async for _ in other.read(topic, 0):
                await retried.acquire()
            task.cancel()
            gate.set()
            with pytest.raises(asyncio.CancelledError):
                await task

    asyncio.run(asyncio.wait_for(main(), 60))
    until(lambda: lag(client, topic) == 0 and len(texts(client, output)) >= 3)
    assert sorted(texts(client, output)) == list("abc")
