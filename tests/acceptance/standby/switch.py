"""Switches to the standby and back under traffic, and checks the history. Then forces a promotion and fails back."""

import contextlib
import json
import signal
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from guide import Guide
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


def is_active(region: Region) -> list[bool]:
    return [node.call("GET", "/active")[0] == 200 for node in region.nodes]


def follow(guide: Guide, standby: Region, primary: Region, lines: list[str]) -> None:
    guide.run_line(lines[0])
    wait_for_copy(standby)
    assert primary.url in guide.run_line(lines[1])
    for path, body in (("/v1/topics", {"name": "orders"}), ("/v1/topics/orders/publish", {"value": "early"})):
        status, problem = standby.nodes[1].call("POST", path, body)
        assert status == 503 and "standby" in problem["detail"], problem
    assert standby.nodes[1].call("GET", "/schemas/schemas/ids/1")[0] >= 500
    assert "standby" in standby.run("goqueue topic list")
    assert not any(is_active(standby))


def rebuild(region: Region) -> None:
    region.rebuild()
    status, problem = region.nodes[2].call("POST", "/v1/topics", {"name": "orders"})
    assert status == 503 and "passive" in problem["detail"], problem
    assert not any(is_active(region))


def complete_switch(traffic: Traffic, standby: Region) -> None:
    primary, traffic.region = traffic.region, standby
    assert "has been promoted" in primary.run("! goqueue cluster freeze --undo")
    wait("the old primary sees the promotion", lambda: primary.status()["role"] == "superseded")
    wait("only the promoted region is active", lambda: all(is_active(standby)) and not any(is_active(primary)))
    wait_for_progress(traffic)


def promote_through_a_kill(guide: Guide, standby: Region, line: str) -> None:
    """Kills the controller once the promotion has begun. The guide says to repeat an interrupted command."""
    controller = standby.controller()
    other = next(node for node in standby.nodes if node is not controller)
    with ThreadPoolExecutor() as pool:
        first = pool.submit(guide.run_line, f"{line} || true")
        while "Promoting" not in controller.log.read_text()[-4000:]:
            assert not first.done() or other.ok("GET", "/v1/backups/status")["role"] == "active", first.result()
            time.sleep(0.005)
        controller.kill()
        controller.start()
        first.result()
    controller.wait_ready()
    guide.run_line(line)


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


def fail_back(guide: Guide, traffic: Traffic, east: Region, west: Region) -> None:
    rebuild(east)
    follow(guide, east, west, guide.lines("Failback"))
    guide.run("Failback", 1)
    complete_switch(traffic, east)


def switch_and_return(guide: Guide, traffic: Traffic, east: Region, west: Region) -> None:
    with running(traffic):
        follow(guide, west, east, guide.lines("Setting up a standby", 1))
        for node in (east.controller(), west.controller()):
            node.kill()
            node.start()
            node.wait_ready()
        east.wait_healthy()
        wait_for_copy(west)
        guide.run("Drills")
        east.run("goqueue cluster freeze && goqueue cluster freeze --undo")
        assert "is not promoted" in west.run("! goqueue backup promote")
        wait_for_progress(traffic)
        freeze, promote = guide.lines("Planned switch")
        guide.run_line(freeze)
        promote_through_a_kill(guide, west, promote)
        complete_switch(traffic, west)
        fail_back(guide, traffic, east, west)
        published = set(traffic.published.copy())
        wait("every order is delivered", lambda: published <= traffic.received)
    assert not traffic.rerun, f"acknowledged orders were redelivered: {traffic.rerun}"
    traffic.write_history(east.folder / "history.jsonl")
    east.run("goqueue verify check history.jsonl")


def lose_region(guide: Guide, traffic: Traffic, east: Region, west: Region) -> None:
    rebuild(west)
    with running(traffic):
        follow(guide, west, east, guide.lines("Setting up a standby", 1))
        east.s3.process.send_signal(signal.SIGSTOP)
        wait_for_progress(traffic)
        east.kill()
    assert "fenced" in guide.run_line(guide.lines("Losing a region")[0] + " -o json >promoted.json")
    assert any("fenced" in warning for warning in west.status()["warnings"])
    until = json.loads((east.folder / "promoted.json").read_text())["timeMs"] / 1000
    orders, debits, credits = ({value.strip() for value in read(west.nodes[0], topic).values()} for topic in TOPICS)
    assert {message for message, at in (traffic.published | traffic.committed).items() if at < until} <= orders | debits
    assert {f"{debit.split('-')[0]}-{int(debit.split('-')[1]) + 1}" for debit in debits} == credits, "a transaction is torn"
    traffic.region, traffic.settled = west, {message: at for message, at in traffic.settled.items() if at < until}
    with running(traffic):
        wait_for_progress(traffic)
    assert not traffic.rerun, f"orders that were acknowledged before the backup were redelivered: {traffic.rerun}"


def recover_region(guide: Guide, traffic: Traffic, east: Region, west: Region) -> None:
    east.s3.process.send_signal(signal.SIGCONT)
    east.start()
    wait("the old primary is fenced", lambda: not west.status().get("warnings"))
    restore, consume, delayed = guide.lines("Recovering the last messages")
    for line in (restore, f"{consume} >/dev/null", delayed):
        guide.run_line(line)
    orders = {value.strip() for topic in ("orders", "east-orders") for value in read(west.nodes[0], topic).values()}
    assert set(traffic.published) <= orders, "a confirmed order is in neither region"
    with running(traffic):
        fail_back(guide, traffic, east, west)


def main() -> None:
    with two_regions(is_secure=True) as (east, west):
        guide = Guide(east, west)
        guide.run("Setting up a standby")
        prepare(east)
        fixed, traffic = describe(east), Traffic(east)
        switch_and_return(guide, traffic, east, west)
        lose_region(guide, traffic, east, west)
        assert describe(west) == fixed
        recover_region(guide, traffic, east, west)
        assert describe(east) == fixed
    print(f"three switches and a forced promotion with {len(traffic.published)} orders and {len(traffic.committed)} transactions")


if __name__ == "__main__":
    main()
