"""The synchronous API."""

import ssl
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from weakref import WeakValueDictionary

from ._job_handle import JobHandle, handle_method
from ._messages import Message
from ._operations import dead_letters, groups, job_queues, jobs, publishing, schedules, topics, transactions
from ._operations.reading import PartitionReader, Start
from ._session import ApiKey, Session
from ._sync_worker import Worker
from ._time import Duration
from ._transport import PerProcess, Transport, sync_method
from ._worker import WorkerOptions, worker_method


class Transaction:
    """Publishes and acknowledges messages atomically."""

    def __init__(self, transport: Transport, scope: transactions.OpenTransaction) -> None:
        self._transport = transport
        self._scope = scope

    publish = sync_method(publishing.publish)
    ack = sync_method(transactions.ack)


class Client:
    """A client of one cluster. Threads and forked processes can share it.

    url: the REST address of one or more nodes. One reachable node is enough. A connection string with the key Http also works.
    api_key: an API key or a token, or a function that returns the current token.
    tls: the trusted CAs and the client certificate.
    timeout: the time limit of a request, including its retries.
    """

    def __init__(
        self,
        url: str | Sequence[str] = "http://localhost:8080",
        *,
        api_key: ApiKey = None,
        tls: ssl.SSLContext | None = None,
        timeout: Duration = 60,
    ) -> None:
        self._scope = Session(url, api_key, tls, timeout)
        self._transport = Transport(self._scope)
        self._transaction_locks: PerProcess[WeakValueDictionary[str, threading.Lock]] = PerProcess(WeakValueDictionary)
        self._lock = PerProcess(threading.Lock)

    create_topic = sync_method(topics.create_topic)
    get_topic = sync_method(topics.get_topic)
    delete_topic = sync_method(topics.delete_topic)
    publish = sync_method(publishing.publish)
    publish_batch = sync_method(publishing.publish_batch)
    cancel_delayed = sync_method(schedules.cancel_delayed)
    upsert_schedule = sync_method(schedules.upsert_schedule)
    list_schedules = sync_method(schedules.list_schedules)
    pause_schedule = sync_method(schedules.pause_schedule)
    resume_schedule = sync_method(schedules.resume_schedule)
    run_schedule = sync_method(schedules.run_schedule)
    delete_schedule = sync_method(schedules.delete_schedule)
    declare_group = sync_method(groups.declare_group)
    describe_group = sync_method(groups.describe_group)
    pause_group = sync_method(groups.pause_group)
    resume_group = sync_method(groups.resume_group)
    delete_group = sync_method(groups.delete_group)
    create_queue = sync_method(job_queues.create_queue)
    enqueue = handle_method(job_queues.enqueue)
    count_jobs = sync_method(jobs.count_jobs)
    list_jobs = sync_method(jobs.list_jobs)
    get_job = sync_method(jobs.get_job)
    retry_jobs = sync_method(jobs.retry_jobs)
    dead_letter_jobs = sync_method(jobs.dead_letter_jobs)
    cancel_jobs = sync_method(jobs.cancel_jobs)
    run_job_now = sync_method(jobs.run_job_now)
    redrive_job = sync_method(jobs.redrive_job)
    peek_dead_letters = sync_method(dead_letters.peek_dead_letters)
    redrive = sync_method(dead_letters.redrive)
    discard_dead_letters = sync_method(dead_letters.discard_dead_letters)
    worker = worker_method(Worker, WorkerOptions)

    def job_handle(self, topic: str, message_id: str, *, group: str | None = None, run_id: str | None = None) -> JobHandle:
        """Returns the handle for a stored id and an optional run id, without a request. The default group has the topic's name."""
        return JobHandle(self._transport, job_queues.JobScope(self._scope, group or topic, topic, message_id, run_id=run_id))

    def read(self, topic: str, partition: int, *, start: Start = "earliest", follow: bool = False) -> Iterator[Message]:
        """Reads a partition from an offset or a time, without a group. With follow, waits for new messages at the end."""
        reader = PartitionReader(self._scope, topic, partition, start, follow)
        while not reader.finished:
            yield from self._transport.run(reader.next_page())

    @contextmanager
    def transaction(self, transactional_id: str, *, timeout: Duration = 60) -> Iterator[Transaction]:
        """Commits when the block ends, and aborts if it raises an exception. Transactions with the same id run sequentially."""
        with self._lock.get():
            lock = self._transaction_locks.get().setdefault(transactional_id, threading.Lock())
        with lock:
            scope = self._transport.run(transactions.begin(self._scope, transactional_id, timeout))
            try:
                yield Transaction(self._transport, scope)
            except BaseException:
                self._transport.run(transactions.abort(scope))
                raise
            self._transport.run(transactions.commit(scope))

    def close(self) -> None:
        self._transport.http.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
