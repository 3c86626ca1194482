"""The asyncio API."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from weakref import WeakValueDictionary

from ._job_handle import AsyncJobHandle, async_handle_method
from ._messages import Message
from ._operations import dead_letters, groups, job_queues, jobs, publishing, schedules, topics, transactions
from ._operations.reading import PartitionReader, Start
from ._session import ApiKey, Session
from ._time import Duration
from ._transport import AsyncTransport, PerProcess, async_method
from ._worker import AsyncWorker, WorkerOptions, worker_method


class AsyncTransaction:
    """Publishes and acknowledges messages atomically."""

    def __init__(self, transport: AsyncTransport, scope: transactions.OpenTransaction) -> None:
        self._transport = transport
        self._scope = scope

    publish = async_method(publishing.publish)
    ack = async_method(transactions.ack)


class AsyncClient:
    """A client of one cluster, for use in one event loop. It has the same arguments and methods as Client."""

    def __init__(
        self,
        url: str | Sequence[str] = "http://localhost:8080",
        *,
        api_key: ApiKey = None,
        tls: ssl.SSLContext | None = None,
        timeout: Duration = 60,
    ) -> None:
        self._scope = Session(url, api_key, tls, timeout)
        self._transport = AsyncTransport(self._scope)
        self._transaction_locks: PerProcess[WeakValueDictionary[str, asyncio.Lock]] = PerProcess(WeakValueDictionary)

    create_topic = async_method(topics.create_topic)
    get_topic = async_method(topics.get_topic)
    delete_topic = async_method(topics.delete_topic)
    publish = async_method(publishing.publish)
    publish_batch = async_method(publishing.publish_batch)
    cancel_delayed = async_method(schedules.cancel_delayed)
    upsert_schedule = async_method(schedules.upsert_schedule)
    list_schedules = async_method(schedules.list_schedules)
    pause_schedule = async_method(schedules.pause_schedule)
    resume_schedule = async_method(schedules.resume_schedule)
    run_schedule = async_method(schedules.run_schedule)
    delete_schedule = async_method(schedules.delete_schedule)
    declare_group = async_method(groups.declare_group)
    describe_group = async_method(groups.describe_group)
    pause_group = async_method(groups.pause_group)
    resume_group = async_method(groups.resume_group)
    delete_group = async_method(groups.delete_group)
    create_queue = async_method(job_queues.create_queue)
    enqueue = async_handle_method(job_queues.enqueue)
    count_jobs = async_method(jobs.count_jobs)
    list_jobs = async_method(jobs.list_jobs)
    get_job = async_method(jobs.get_job)
    retry_jobs = async_method(jobs.retry_jobs)
    dead_letter_jobs = async_method(jobs.dead_letter_jobs)
    cancel_jobs = async_method(jobs.cancel_jobs)
    run_job_now = async_method(jobs.run_job_now)
    redrive_job = async_method(jobs.redrive_job)
    peek_dead_letters = async_method(dead_letters.peek_dead_letters)
    redrive = async_method(dead_letters.redrive)
    discard_dead_letters = async_method(dead_letters.discard_dead_letters)
    worker = worker_method(AsyncWorker, WorkerOptions)

    def job_handle(self, topic: str, message_id: str, *, group: str | None = None, run_id: str | None = None) -> AsyncJobHandle:
        """Returns the handle for a stored id and an optional run id, without a request. The default group has the topic's name."""
        return AsyncJobHandle(self._transport, job_queues.JobScope(self._scope, group or topic, topic, message_id, run_id=run_id))

    async def read(self, topic: str, partition: int, *, start: Start = "earliest", follow: bool = False) -> AsyncIterator[Message]:
        """Reads a partition from an offset or a time, without a group. With follow, waits for new messages at the end."""
        reader = PartitionReader(self._scope, topic, partition, start, follow)
        while not reader.finished:
            for message in await self._transport.run(reader.next_page()):
                yield message

    @asynccontextmanager
    async def transaction(self, transactional_id: str, *, timeout: Duration = 60) -> AsyncIterator[AsyncTransaction]:
        """Commits when the block ends, and aborts if it raises an exception. Transactions with the same id run sequentially."""
        async with self._transaction_locks.get().setdefault(transactional_id, asyncio.Lock()):
            scope = await self._transport.run(transactions.begin(self._scope, transactional_id, timeout))
            try:
                yield AsyncTransaction(self._transport, scope)
            except BaseException:
                await self._transport.run(transactions.abort(scope))
                raise
            await self._transport.run(transactions.commit(scope))

    async def close(self) -> None:
        await self._transport.http.aclose()

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
