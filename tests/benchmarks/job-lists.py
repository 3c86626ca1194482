#!/usr/bin/env python3
"""The section `job_lists` of tests/benchmarks/run: the first page of a list with few and with many retrying jobs. Prints rows of the report.

usage: job-lists.py HOST:PORT
"""
import http.client
import json
import statistics
import sys
import time

FEW, MANY, BATCH, REQUESTS = 1000, 100_000, 1000, 500
connection = http.client.HTTPConnection(sys.argv[1])


def send(method, path, body=None):
    connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body), {"content-type": "application/json"})
    response = connection.getresponse()
    data = response.read()
    if response.status not in (200, 201):
        raise RuntimeError(f"{path}: {response.status} {data.decode()}")
    return data


def fill(name, jobs):
    """Every second job succeeds, so that the broker cannot store the failed ones as one range."""
    send("POST", "topics", {"name": name, "partitions": 1})
    send("PUT", f"groups/{name}", {"settings": {"topics": [name], "retryScheduleMs": [7_200_000], "visibilityMs": 600_000}})
    for _ in range(2 * jobs // BATCH):
        send("POST", f"topics/{name}/batch", {"messages": [{"value": "x" * 100}] * BATCH})
        receipts = []
        while len(receipts) < BATCH:
            polled = json.loads(send("POST", f"groups/{name}/poll", {"topic": name, "max": BATCH, "waitMs": 5000}))
            receipts += [message["receipt"] for message in polled["messages"]]
        send("POST", f"groups/{name}/ack", {"receipts": receipts[::2]})
        send("POST", f"groups/{name}/nack", {"receipts": receipts[1::2], "reason": "the mail server did not respond"})
    assert json.loads(send("GET", f"groups/{name}/jobs/counts"))["counts"]["retrying"] == jobs
    assert len(json.loads(send("GET", f"groups/{name}/jobs?state=retrying"))["jobs"]) == 50


def measure(what, route):
    """The groups alternate, so that both see the same machine. The first half of the requests warms up."""
    times = {"few": [], "many": []}
    for _ in range(2 * REQUESTS):
        for name, samples in times.items():
            started = time.perf_counter()
            send("GET", f"groups/{name}/{route}")
            samples.append((time.perf_counter() - started) * 1000)
    few, many = (statistics.median(samples[REQUESTS:]) for samples in times.values())
    conditions = f"p50 of {REQUESTS} REST requests: {few:.2f} ms with {FEW:,} and {many:.2f} ms with {MANY:,} retrying jobs of 100 bytes"
    print(f"| jobs: {what}, {MANY:,} against {FEW:,} retrying | {many / few:.2f} x | <= 1.2 x | {conditions} |", flush=True)


fill("few", FEW)
fill("many", MANY)
measure("first page of 50", "jobs?state=retrying")
measure("counts by state", "jobs/counts")
