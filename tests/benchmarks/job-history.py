#!/usr/bin/env python3
"""The section `job_history` of tests/benchmarks/run: the cost of a job with a history, and of a large history. Prints rows of the report.

usage: job-history.py BIN_DIR DATA_DIR ENDED_JOBS
"""

import contextlib
import http.client
import itertools
import json
import os
import random
import re
import statistics
import sys
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "job-queues"))
from brokers import GoQueue

FEW, MANY, BATCH, ROUNDS, LOOKUPS, REPLACED = 10_000, int(sys.argv[3]), 2000, 7, 500, 100_000


class Queue:
    def __init__(self, broker, name, history):
        self.connection = http.client.HTTPConnection("127.0.0.1", broker.http_ports[0])
        self.name, self.ids = name, itertools.count()
        self.send("POST", "topics", {"name": name, "jobHistoryMs": 86_400_000 if history else 0})
        self.send("PUT", f"groups/{name}", {"settings": {"topics": [name], "visibilityMs": 600_000}})

    def send(self, method, path, body=None):
        self.connection.request(method, f"/v1/{path}", body and json.dumps(body).encode(), {"content-type": "application/json"})
        response = self.connection.getresponse()
        data = response.read()
        if response.status not in (200, 201):
            raise RuntimeError(f"{path}: {response.status} {data.decode()}")
        return json.loads(data)

    def run(self, jobs, value, passes=1, **fields):
        """With two passes, no acknowledgement has adjacent jobs, so each job gets its own outcome."""
        self.send("POST", f"topics/{self.name}/batch", {"messages": [{"value": value, "messageId": f"job-{next(self.ids)}"} for _ in range(jobs)]})
        while jobs > 0:
            polled = self.send("POST", f"groups/{self.name}/poll", {"topic": self.name, "max": jobs, "waitMs": 5000})
            receipts = [message["receipt"] for message in polled["messages"]]
            jobs -= len(receipts)
            for first in range(min(passes, len(receipts))):
                self.send("POST", f"groups/{self.name}/ack", {"receipts": receipts[first::passes], **fields})

    def look_up(self, jobs):
        started = time.perf_counter()
        assert self.send("GET", f"groups/{self.name}/topics/{self.name}/job?messageId=job-{random.randrange(jobs)}")["state"] == "finished"
        return (time.perf_counter() - started) * 1000


def counters(broker):
    """The broker's CPU time in ticks, and its fsyncs."""
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{broker.metrics_ports[0]}/metrics") as response:
        fsyncs = float(re.search(r"^goqueue_storage_flush_duration_seconds_count\S* (\S+)", response.read().decode(), re.MULTILINE)[1])
    return sum(map(int, Path(f"/proc/{broker.pids[0]}/stat").read_text().split(") ")[1].split()[11:13])), fsyncs


def compare(broker, what, jobs, repeats, **fields):
    """The topics alternate. The first rounds warm up."""
    plain, kept = Queue(broker, f"plain-{jobs}", False), Queue(broker, f"kept-{jobs}", True)
    costs = {plain: [], kept: []}
    for _ in range(3 + ROUNDS):
        for queue, samples in costs.items():
            before = counters(broker)
            for _ in range(repeats):
                queue.run(jobs, "x" * 1024, **(fields if queue is kept else {}))
            samples.append([now - then for now, then in zip(counters(broker), before, strict=True)])
    pairs = list(zip(costs[kept], costs[plain], strict=True))[-ROUNDS:]
    cpu, fsyncs = (statistics.median(one[i] / other[i] for one, other in pairs) for i in (0, 1))
    print(f"| job history: CPU time, {what} | {cpu:.2f} x | <= 1.15 x | {fsyncs:.2f} x the fsyncs; REST, 1 KiB; median of {ROUNDS} pairs |", flush=True)


def replace(broker, what, **fields):
    """Plain unique jobs with new ids alternate with the replacements of one id. The key keeps both in one partition, with one history."""
    queue = Queue(broker, "replace-delayed" if fields else "replace", True)
    job = {"key": "k", "value": "x", "unique": True, **fields}
    same = {**job, "messageId": "same", "replace": True}
    for _ in range(REPLACED // 100):
        queue.send("POST", f"topics/{queue.name}/batch", {"messages": [same] * 100})
    costs = {False: [], True: []}
    for _ in range(3 + ROUNDS):
        for replaces, samples in costs.items():
            before = [*counters(broker), time.perf_counter()]
            for _ in range(1000):
                queue.send("POST", f"topics/{queue.name}/publish", same if replaces else {**job, "messageId": f"job-{next(queue.ids)}"})
            samples.append([now - then for now, then in zip([*counters(broker), time.perf_counter()], before, strict=True)])
    pairs = list(zip(costs[True], costs[False], strict=True))[-ROUNDS:]
    cpu, fsyncs, elapsed = (statistics.median(one[i] / other[i] for one, other in pairs) for i in range(3))
    details = f"{elapsed:.2f} x the time and {fsyncs:.2f} x the fsyncs of a plain unique job; after {REPLACED:,} replacements"
    print(f"| job history: CPU time, {what} | {cpu:.2f} x | <= 1.5 x | {details} |", flush=True)


def grow(broker):
    queues = {}
    for name, jobs in (("many", MANY), ("few", FEW)):
        queues[jobs] = Queue(broker, name, True)
        for _ in range(jobs // BATCH):
            queues[jobs].run(BATCH, "x", passes=2)
    times = [[queue.look_up(jobs) for jobs, queue in queues.items()] for _ in range(4 * LOOKUPS)]
    many, few = (statistics.median(samples[-LOOKUPS:]) for samples in zip(*times, strict=True))
    peak = int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{broker.pids[0]}/status").read_text())[1]) >> 10
    print(f"| job history: lookup by id, {MANY:,} against {FEW:,} jobs | {many / few:.2f} x | <= 2 x | p50 of {many:.2f} and {few:.2f} ms; 3 partitions |")
    print(f"| job history: peak memory with {MANY:,} ended jobs | {peak} MiB | <= 512 MiB | the heap limit of a container of 512 MiB |")


os.environ["DOTNET_GCHeapHardLimit"] = hex(384 << 20)
with contextlib.closing(GoQueue(Path(sys.argv[2]))) as node:
    node.start(Path(sys.argv[1]), 1)
    compare(node, "one job at a time with a result", 1, 400, result="x" * 100)
    compare(node, "batches of 500 jobs", 500, 20)
    replace(node, "an enqueue with replace")
    replace(node, "an enqueue with replace and a delay", delay="1h")
    grow(node)
