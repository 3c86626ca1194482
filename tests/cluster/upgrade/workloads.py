"""The work that continues while nodes are replaced: `goqueue verify`, and an SQS FIFO queue, which that command cannot attach to."""

import collections
import contextlib
import http.client
import itertools
import json
import subprocess
import threading
import time

from testkit import sqs_headers

_trials = itertools.count()


@contextlib.contextmanager
def verified(cluster, programs, seconds):
    """Runs queues, delays and transactions over the native and the Kafka interface during the block, and checks both histories."""
    attach = ",".join(f"{node}=http://127.0.0.1:{cluster.http(node)}" for node in cluster.ports)
    runs = []
    try:
        for interface, workloads in (("native", "queue,delay,transaction"), ("kafka", "group,transaction")):
            out = cluster.work / f"verify-{interface}-{next(_trials)}"
            command = [programs / "goqueue", "verify", "--attach", attach, "--key-file", cluster.work / "admin.key", "--faults", "none"]
            command += ["--interface", interface, "--workloads", workloads, "--topic", out.name, "--out", out]
            with open(f"{out}.log", "w") as log:
                runs.append((subprocess.Popen([*command, "--seconds", str(seconds), "--rate", "20"], stdout=log, stderr=log), out))
        while any(process.poll() is None and not _has_published(out) for process, out in runs):
            time.sleep(0.2)
        yield
        for process, out in runs:
            assert process.wait() == 0, f"the history is not valid: see {out}.log"
    finally:
        for process, _ in runs:
            process.terminate()
            process.wait()


def _has_published(out):
    return any(b'"send"' in history.read_bytes() for history in out.rglob("*.jsonl"))


class FifoLoop(threading.Thread):
    """Sends numbered messages to one message group, and receives and deletes them. Each request goes to the next node."""

    def __init__(self, ports, key):
        super().__init__(daemon=True)
        self.ports, self.key = itertools.cycle(ports), key
        self.stopping, self.failure, self.deleted, self.retried = threading.Event(), None, 0, collections.Counter()
        self.queue = self.call("CreateQueue", QueueName="upgrade.fifo", Attributes={"FifoQueue": "true", "VisibilityTimeout": "5"})
        self.start()

    def call(self, operation, **request):
        """Retries the failures that an SDK treats as an outage. Throttling is a fault at this rate."""
        body, deadline = json.dumps(request).encode(), time.monotonic() + 90
        while time.monotonic() < deadline:
            port = next(self.ports)
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
                try:
                    connection.request("POST", "/", body, sqs_headers(port, operation, body, *self.key))
                    response = connection.getresponse()
                    status, text = response.status, response.read()
                except (OSError, http.client.HTTPException):
                    status, text = 0, b""
            if status == 200:
                return json.loads(text or "{}")
            if operation == "DeleteMessage" and status == 400 and b"expired" in text:
                return None
            assert status in (0, 503), f"{operation} failed with {status}: {text}"
            self.retried[operation] += 1
            time.sleep(0.05)
        raise AssertionError(f"{operation} did not succeed within 90 s")

    def run(self):
        try:
            while not self.stopping.wait(0.2):
                numbers = [str(self.deleted + ahead) for ahead in range(2)]
                for number in numbers:
                    self.call("SendMessage", **self.queue, MessageBody=number, MessageGroupId="g", MessageDeduplicationId=number)
                for number in numbers:
                    self.consume(number)
                    self.deleted += 1
        except Exception as failure:
            self.failure = failure

    def consume(self, expected):
        for attempt in range(30):
            received = self.call("ReceiveMessage", **self.queue, WaitTimeSeconds=2, ReceiveRequestAttemptId=f"{expected}-{attempt}")
            for message in received.get("Messages", []):
                assert message["Body"] == expected, f"the FIFO queue delivered {message['Body']} instead of {expected}"
                if self.call("DeleteMessage", **self.queue, ReceiptHandle=message["ReceiptHandle"]) is not None:
                    return
        raise AssertionError(f"the FIFO queue did not deliver {expected}")

    def end(self):
        self.stopping.set()
        self.join()
        assert self.failure is None and self.deleted > 0, f"SQS: {self.failure!r}"
        return f"{self.deleted} FIFO messages in order, with {self.retried.total()} retries"
