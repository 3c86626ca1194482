"""The Python program of tests/acceptance/client-scenarios."""

import os
import sys
import time

import goqueue


def report(line):
    os.write(1, f"{line}\n".encode())


def handle(message):
    name = message.json()["name"]
    report(f"started {name}")
    while name.startswith("/") and not os.path.exists(name):
        time.sleep(0.2)
    if name == "fail":
        raise RuntimeError("out of stock")
    report(f"done {name}")


with goqueue.Client(sys.argv[2]) as client:
    if sys.argv[1] == "work":
        client.worker("jobs", group="workers", concurrency=4).run(handle)
    else:
        client.create_topic("jobs", partitions=1, exist_ok=True)
        client.declare_group("workers", "jobs", max_attempts=4, retry_schedule=[0.01], visibility=3)
        client.upsert_schedule("jobs", "tick", {"name": "tick"}, cron="* * * * * *")
        for name in map(str.strip, sys.stdin):
            client.publish("jobs", {"name": name}, delay=1 if name == "delayed" else None)
            report(f"published {name}")
