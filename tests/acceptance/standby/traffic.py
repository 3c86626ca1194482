"""Clients that keep working through a switch, and their history in the format of `goqueue verify check`."""

import http.client
import itertools
import json
import random
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from regions import Region
from under_load import read

TOPICS = {"orders": 3, "debits": 1, "credits": 1}


class Traffic:
    def __init__(self, region: Region) -> None:
        self.region = region
        self.stop, self.lock = threading.Event(), threading.Lock()
        self.processes = itertools.count()
        self.events: list[dict[str, Any]] = []
        self.started = time.monotonic_ns()
        # The wall-clock time of each successful response, by message.
        self.published: dict[str, float] = {}
        self.committed: dict[str, float] = {}
        self.settled: dict[str, float] = {}
        self.received: set[str] = set()
        self.rerun: list[str] = []

    def post(self, path: str, body: object) -> Any:
        """Returns None unless the request has succeeded."""
        try:
            status, response = random.choice(self.region.nodes).call("POST", path, body)
        except (http.client.HTTPException, OSError):  # the node was killed during its response
            return None
        return (response or {}) if status // 100 == 2 else None

    def record(self, process: int, kind: str, operation: str, value: object) -> None:
        with self.lock:
            event = {"index": len(self.events), "time": time.monotonic_ns() - self.started, "process": process}
            self.events.append(event | {"type": kind, "f": operation, "value": value})

    def repeat(self, step: Callable[[int, int], bool]) -> None:
        """A process ends with its first unknown outcome."""
        for process in self.processes:
            for number in itertools.count():
                if self.stop.wait(0.02):
                    return
                if not step(process, number):
                    break
            self.stop.wait(0.1)

    def publish(self, process: int, number: int) -> bool:
        message, target = f"{process}-{number}", {"topic": "orders", "partition": number % TOPICS["orders"]}
        self.record(process, "invoke", "send", target | {"records": [[None, message]]})
        receipt = self.post("/v1/topics/orders/publish", {"partition": target["partition"], "value": message.ljust(20_000)})
        self.record(process, "ok" if receipt else "info", "send", target | {"records": [[receipt and receipt["offset"], message]]})
        if receipt:
            self.published[message] = time.time()
        return bool(receipt)

    def transfer(self, process: int, number: int) -> bool:
        writes = {"debits": f"{process}-{2 * number}", "credits": f"{process}-{2 * number + 1}"}
        steps = [{"send": {"topic": topic, "partition": 0, "records": [[None, message]]}} for topic, message in writes.items()]
        if not (begun := self.post("/v1/transactions/begin", {"transactionalId": "transfers"})):
            return False
        value = {"producer": f"transfers-{process}", "epoch": begun["epoch"], "steps": steps}
        self.record(process, "invoke", "txn", value)
        is_written = all(self.post("/v1/transactions/publish", begun | {"topic": topic, "value": text}) for topic, text in writes.items())
        is_committed = is_written and self.post("/v1/transactions/commit", begun) is not None
        self.record(process, "ok" if is_committed else "info", "txn", value)
        if is_committed:
            self.committed[writes["debits"]] = time.time()
        return is_committed

    def work(self, _process: int, _number: int) -> bool:
        polled = self.post("/v1/groups/billing/poll", {"topic": "orders", "max": 20, "waitMs": 200, "visibilityMs": 10_000})
        if not polled or not polled["messages"]:
            return False
        messages = [message["value"].strip() for message in polled["messages"]]
        self.received.update(messages)
        self.rerun += [message for message in messages if message in self.settled]
        if response := self.post("/v1/groups/billing/ack", {"receipts": [message["receipt"] for message in polled["messages"]]}):
            self.settled |= {message: time.time() for message, result in zip(messages, response["results"]) if "error" not in result}
        return True

    def write_history(self, path: Path) -> None:
        for phase in ("healed", "recovered", "final-reads"):
            self.record(-1, "ok", "phase", {"phase": phase})
        for topic, count in TOPICS.items():
            stored = sorted(read(self.region.nodes[0], topic).items())
            for partition in range(count):
                records = [(offset, value.strip()) for (index, offset), value in stored if index == partition]
                extent = {"start": 0, "end": records[-1][0] + 1, "isLast": True}
                self.record(-1, "ok", "probe", {"topic": topic, "partition": partition})
                self.record(-1, "ok", "final-read", {"topic": topic, "partition": partition, "records": records} | extent)
        self.record(-1, "ok", "phase", {"phase": "done"})
        topics = [{"name": name, "partitions": count, "queues": []} for name, count in TOPICS.items()]
        configuration = {"topics": topics, "isOrdered": True, "recoveryBoundMillis": 60_000, "pipelines": []}
        run = {"id": "standby", "seed": 0, "productVersion": "", "commit": "", "started": time.strftime("%FT%TZ", time.gmtime())}
        header = {"format": "goqueue-history", "version": 1, "run": run | {"configuration": configuration}}
        lines = [header, *self.events, {"end": True, "events": len(self.events)}]
        path.write_text("".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines))
