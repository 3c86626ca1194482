"""The continuous load of the soak test: a REST queue and an SQS queue with checked histories, and churn of topics, groups and queues."""
import itertools
import threading
import time

from cluster import NODES, Rest, until
from sqs import Sqs, create_key

WORKERS = 200
JOBS_PER_SECOND = 10
SQS_WORKERS = 10
SQS_JOBS_PER_SECOND = 2
SQS_QUEUE = "sqs-jobs.fifo"


class History:
    """The jobs of one queue."""

    def __init__(self):
        self.published, self.delivered, self.acknowledged_at = set(), set(), {}

    def deliver(self, value, polled_at):
        job = int(value.split()[0])
        assert self.acknowledged_at.get(job, polled_at) >= polled_at, f"job {job} was redelivered after its acknowledgement"
        self.delivered.add(job)
        return job


class Traffic:
    def __init__(self, cluster):
        self.stopping, self.publishing = threading.Event(), True
        self.jobs, self.sqs_jobs = History(), History()
        self.rounds, self.failures = 0, []
        key, nodes = create_key(cluster), itertools.cycle(NODES)

        def rest():
            return Rest(cluster, next(nodes))

        def sqs():
            return Sqs(cluster, next(nodes), key)

        rest().insist("POST", "/v1/topics", {"name": "jobs", "partitions": 6}, accepted=[409])
        rest().insist("PUT", "/v1/groups/workers", {"type": "shared", "settings": {"topics": ["jobs"], "maxAttempts": 100}})
        self.queue = sqs().insist("POST", "CreateQueue", {"QueueName": SQS_QUEUE, "Attributes": {"FifoQueue": "true"}})
        self.publishers = [self.start(self.publish, rest()), self.start(self.send, sqs())]
        self.churners = [self.start(self.churn, rest()), self.start(self.churn_queues, sqs())]
        for loop, connect, count in ((self.work, rest, WORKERS), (self.receive, sqs, SQS_WORKERS)):
            for _ in range(count):
                self.start(loop, connect())

    def start(self, loop, client):
        def run():
            try:
                loop(client)
            except Exception as failure:
                self.failures.append(f"{loop.__name__}: {failure!r}")
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def new_jobs(self, history, per_second):
        """Yields the number and the value of each job. The job counts as published when the caller asks for the next."""
        for job in itertools.takewhile(lambda _: self.publishing, itertools.count()):
            yield job, f"{job} {'x' * 1000}"
            history.published.add(job)
            time.sleep(1 / per_second)

    def publish(self, rest):
        for job, value in self.new_jobs(self.jobs, JOBS_PER_SECOND):
            rest.insist("POST", "/v1/topics/jobs/publish", {"value": value, "messageId": f"job-{job}", "key": str(job)})

    def send(self, sqs):
        for job, value in self.new_jobs(self.sqs_jobs, SQS_JOBS_PER_SECOND):
            message = {"MessageBody": value, "MessageDeduplicationId": str(job), "MessageGroupId": str(job)}
            sqs.insist("POST", "SendMessage", self.queue | message)

    def polls(self, client, path, request):
        """Yields the start time and the response of each successful poll."""
        while not self.stopping.is_set():
            began = time.monotonic()
            status, response = client.call("POST", path, request)
            if status == 200:
                yield began, response
            else:
                time.sleep(1)

    def work(self, rest):
        for began, response in self.polls(rest, "/v1/groups/workers/poll", {"topic": "jobs", "max": 1, "waitMs": 20_000}):
            for message in response["messages"]:
                job = self.jobs.deliver(message["value"], began)
                if rest.call("POST", "/v1/groups/workers/ack", {"receipts": [message["receipt"]]})[0] in (200, 204):
                    self.jobs.acknowledged_at[job] = time.monotonic()

    def receive(self, sqs):
        for began, response in self.polls(sqs, "ReceiveMessage", self.queue | {"WaitTimeSeconds": 20}):
            for message in response.get("Messages", []):
                job = self.sqs_jobs.deliver(message["Body"], began)
                if sqs.call("POST", "DeleteMessage", self.queue | {"ReceiptHandle": message["ReceiptHandle"]})[0] == 200:
                    self.sqs_jobs.acknowledged_at[job] = time.monotonic()

    def churn(self, rest):
        """Each round creates a topic and a group, dead-letters a message, and deletes all three."""
        while not self.stopping.wait(1):
            name = f"churn-{self.rounds}"
            rest.insist("POST", "/v1/topics", {"name": name, "partitions": 2}, accepted=[409])
            rest.insist("PUT", f"/v1/groups/{name}", {"type": "shared", "settings": {"topics": [name]}})
            rest.insist("POST", f"/v1/topics/{name}/publish", {"value": "poison"})
            for message in rest.insist("POST", f"/v1/groups/{name}/poll", {"topic": name, "waitMs": 5000})["messages"]:
                rest.call("POST", f"/v1/groups/{name}/reject", {"receipts": [message["receipt"]], "reason": "soak"})
            for path in (f"groups/{name}", f"topics/{name}", f"topics/{name}.dlq"):
                rest.insist("DELETE", f"/v1/{path}", accepted=[404])
            self.rounds += 1

    def churn_queues(self, sqs):
        """Each round creates an SQS queue, and deletes it while a message is in flight."""
        for number in itertools.takewhile(lambda _: not self.stopping.wait(5), itertools.count()):
            queue = sqs.insist("POST", "CreateQueue", {"QueueName": f"sqs-churn-{number}"})
            sqs.insist("POST", "SendMessage", queue | {"MessageBody": "abandoned"})
            sqs.insist("POST", "ReceiveMessage", queue | {"WaitTimeSeconds": 5})
            response = sqs.insist("POST", "DeleteQueue", queue, accepted=[400])  # an attempt without a response may have deleted it
            assert (response or {}).get("__type", "QueueDoesNotExist").endswith("QueueDoesNotExist"), response

    def check(self):
        assert not self.failures, self.failures[0]

    def finish(self):
        self.publishing = False
        for thread in self.publishers:
            thread.join()
        histories = (self.jobs, self.sqs_jobs)
        until("every published job is delivered", lambda: all(history.published <= history.delivered for history in histories))
        self.stopping.set()
        for thread in self.churners:
            thread.join()
        self.check()
        assert all(history.delivered == history.published for history in histories), "a job was delivered that was never published"
        return f"{len(self.jobs.published)} jobs through {WORKERS} workers, {len(self.sqs_jobs.published)} over SQS, {self.rounds} rounds of churn"
