#!/usr/bin/env python3
"""The section `sqs_scale` of tests/benchmarks/run: the cost of idle queues, and of a FIFO backlog. Prints rows of the report.

usage: sqs-scale.py BIN_DIR DATA_DIR
"""

import contextlib
import http.client
import json
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "job-queues"))
from brokers import GoQueue, call, free_ports

QUEUES, FEW, MANY, GROUPS, RECEIVES, ROUNDS = 500, 10_000, 1_000_000, 100, 200, 7
# The period of the slowest background loop that visits every partition.
IDLE_SECONDS = 30


class Node(GoQueue):
    def __init__(self, name):
        super().__init__(Path(sys.argv[2]) / name)
        (self.sqs_port,) = free_ports(1)
        self.connection = http.client.HTTPConnection("127.0.0.1", self.sqs_port)

    def spawn(self, *command):
        return super().spawn(*command, "--sqs-port", self.sqs_port)

    def sqs(self, action, **body):
        headers = {"content-type": "application/x-amz-json-1.0", "x-amz-target": f"AmazonSQS.{action}"}
        self.connection.request("POST", "/", json.dumps(body).encode(), headers)
        response = self.connection.getresponse()
        data = response.read()
        if response.status != 200:
            raise RuntimeError(f"{action}: {response.status} {data.decode()}")
        return json.loads(data or "{}")

    def consume(self, queue, count):
        messages = self.sqs("ReceiveMessage", QueueUrl=queue, MaxNumberOfMessages=count, WaitTimeSeconds=20)["Messages"]
        assert len(messages) == count
        self.sqs("DeleteMessageBatch", QueueUrl=queue, Entries=[{"Id": str(i), "ReceiptHandle": one["ReceiptHandle"]} for i, one in enumerate(messages)])

    def cpu_millis(self):
        """The clock id is that of clock_getcpuclockid(3)."""
        return time.clock_gettime((~self.pids[0] << 3) | 2) * 1000


def report(what, pairs, required, conditions):
    ratios = sorted(large / small for large, small in pairs)
    large, small = map(statistics.median, zip(*pairs, strict=True))
    print(f"| SQS: {what} | {statistics.median(ratios):.2f} x ({ratios[0]:.2f} to {ratios[-1]:.2f}) | {required} | {large:.2f} and {small:.2f} ms {conditions} |", flush=True)


def idle(many, one):
    """Both nodes serve the same requests first, and are then measured at the same time."""
    for index in range(QUEUES):
        for node, queue in ((many, f"queue-{index}"), (one, "queue")):
            node.sqs("CreateQueue", QueueName=queue)
            node.sqs("SendMessage", QueueUrl=queue, MessageBody="x")
            node.consume(queue, 1)
    pairs = []
    for _ in range(5):
        before = many.cpu_millis(), one.cpu_millis()
        time.sleep(IDLE_SECONDS)
        pairs.append(((many.cpu_millis() - before[0]) / IDLE_SECONDS, (one.cpu_millis() - before[1]) / IDLE_SECONDS))
    report(f"CPU time of {QUEUES} idle queues against one", pairs[2:], "<= 1.5 x", "per second; each queue has delivered a message")


def backlog(node):
    def send(queue, count):
        for _ in range(count // 1000):
            call(node.http_ports[0], f"/v1/topics/{queue}/batch", {"messages": [{"key": f"g{i % GROUPS}", "value": "x" * 100} for i in range(1000)]})

    def measure(queue):
        send(queue, 10 * RECEIVES)
        before = node.cpu_millis()
        for _ in range(RECEIVES):
            node.consume(queue, 10)
        return (node.cpu_millis() - before) / RECEIVES

    node.connection.close()
    for queue, count in (("many.fifo", MANY), ("few.fifo", FEW)):
        node.sqs("CreateQueue", QueueName=queue, Attributes={"FifoQueue": "true"})
        send(queue, count)
    pairs = [(measure("many.fifo"), measure("few.fifo")) for _ in range(3 * ROUNDS)][-ROUNDS:]
    report(f"CPU time of a FIFO receive, backlog of {MANY:,} against {FEW:,}", pairs, "1 x", f"to receive and delete ten messages; {GROUPS} interleaved groups")


with contextlib.closing(Node("many")) as first, contextlib.closing(Node("one")) as second:
    for started in (first, second):
        started.start(Path(sys.argv[1]), 1)
    idle(first, second)
    backlog(second)
