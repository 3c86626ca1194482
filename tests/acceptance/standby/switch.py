"""Switches to the standby and back under traffic, and checks the history. Then loses a region and forces a promotion."""

import contextlib
import json
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from nodes import wait
from regions import Region, two_regions
from traffic import TOPICS, Traffic
from under_load import read


@contextlib.contextmanager
def running(traffic: Traffic) -> Iterator[None]:
    traffic.stop.clear()
    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(traffic.repeat, step) for step in (traffic.publish, traffic.transfer, traffic.work)]
        try:
            yield
        finally:
            traffic.stop.set()
        for client in clients:
            client.result()


def wait_for_progress(traffic: Traffic) -> None:
    settled, committed = len(traffic.settled), len(traffic.committed)
    wait("the clients make progress", lambda: len(traffic.settled) > settled + 60 and len(traffic.committed) > committed + 10)


def wait_for_copy(standby: Region) -> None:
    now = time.time() * 1000
    wait("the standby has a new backup", lambda: standby.status()["lastCompleteMs"] > now)
    standby.wait_healthy()


def follow(standby: Region, primary: Region) -> None:
    standby.run(f"goqueue backup restore --from {primary.url} --follow")
    wait_for_copy(standby)
    assert primary.url in standby.run("goqueue backup status")
    for path, body in (("/v1/topics", {"name": "orders"}), ("/v1/topics/orders/publish", {"value": "early"})):
        status, problem = standby.nodes[1].call("POST", path, body)
        assert status == 503 and "standby" in problem["detail"], problem
    assert standby.nodes[1].call("GET", "/schemas/schemas/ids/1")[0] >= 500


def switch(traffic: Traffic, standby: Region) -> None:
    primary = traffic.region
    primary.run("goqueue cluster freeze")
    standby.run("goqueue backup promote")
    traffic.region = standby
    assert "has been promoted" in primary.run("! goqueue cluster freeze --undo")
    wait("the old primary sees the promotion", lambda: primary.status()["role"] == "superseded")
    wait_for_progress(traffic)


def describe(region: Region) -> list[Any]:
    """Returns state that the traffic does not change: a message id, tiered messages, a delayed message and a schema."""
    node = region.nodes[0]
    once = node.ok("POST", "/v1/topics/archive/publish", {"value": "once", "messageId": "once"})["offset"]
    return [once, read(node, "archive"), node.ok("GET", "/v1/topics/archive/delayed")["messages"], node.ok("GET", "/schemas/schemas/ids/1")]


def prepare(region: Region) -> None:
    node = region.nodes[0]
    for topic, count in TOPICS.items():
        node.ok("POST", "/v1/topics", {"name": topic, "partitions": count, "maxAttempts": 100})
    node.ok("POST", "/v1/topics", {"name": "archive", "partitions": 1, "tiered": True, "deduplicationWindowMs": 86_400_000})
    node.ok("POST", "/v1/topics/archive/publish", {"value": "old" * 200_000})
    node.ok("POST", "/v1/topics/archive/publish", {"value": "tomorrow", "delayMs": 86_400_000})
    node.ok("POST", "/schemas/subjects/archive-value/versions", {"schemaType": "JSON", "schema": "{}"})
    region.run("goqueue backup create")
    assert "cuts/" in region.run("goqueue backup download - | tar t")


def switch_and_return(traffic: Traffic, east: Region, west: Region) -> None:
    with running(traffic):
        follow(west, east)
        for node in (east.controller(), west.controller()):
            node.kill()
            node.start()
            node.wait_ready()
        east.wait_healthy()
        wait_for_copy(west)
        east.run("goqueue cluster freeze && goqueue cluster freeze --undo")
        assert "is not promoted" in west.run("! goqueue backup promote")
        wait_for_progress(traffic)
        switch(traffic, west)
        east.rebuild()
        follow(east, west)
        switch(traffic, east)
        published = set(traffic.published.copy())
        wait("every order is delivered", lambda: published <= traffic.received)
    assert not traffic.rerun, f"acknowledged orders were redelivered: {traffic.rerun}"
    traffic.write_history(east.folder / "history.jsonl")
    east.run("goqueue verify check history.jsonl")


def lose_region(traffic: Traffic, east: Region, west: Region) -> None:
    west.rebuild()
    with running(traffic):
        follow(west, east)
        east.s3.process.kill()
        east.kill()
    west.run("goqueue backup promote --force -o json >promoted.json")
    until = json.loads((west.folder / "promoted.json").read_text())["timeMs"] / 1000
    orders, debits, credits = ({value.strip() for value in read(west.nodes[0], topic).values()} for topic in TOPICS)
    assert {message for message, at in (traffic.published | traffic.committed).items() if at < until} <= orders | debits
    assert {f"{debit.split('-')[0]}-{int(debit.split('-')[1]) + 1}" for debit in debits} == credits, "a transaction is torn"
    traffic.region, traffic.settled = west, {message: at for message, at in traffic.settled.items() if at < until}
    with running(traffic):
        wait_for_progress(traffic)
    assert not traffic.rerun, f"orders that were acknowledged before the backup were redelivered: {traffic.rerun}"


def main() -> None:
    with two_regions() as (east, west):
        prepare(east)
        fixed, traffic = describe(east), Traffic(east)
        switch_and_return(traffic, east, west)
        lose_region(traffic, east, west)
        assert describe(west) == fixed
    print(f"two switches and a forced promotion with {len(traffic.published)} orders and {len(traffic.committed)} transactions")


if __name__ == "__main__":
    main()
