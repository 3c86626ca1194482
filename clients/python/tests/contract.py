"""The Python programs of tests/acceptance/client-scenarios/test_contract.py, which describes their input and output."""

import asyncio
import gc
import json
import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import goqueue

flavor, command, address, options = *sys.argv[1:4], json.loads(sys.argv[4])
topic, failed, router = options["topic"], set(), goqueue.Router()


@goqueue.message_type()
@dataclass
class Step:
    name: str
    ms: int = 0
    gate: str | None = None
    fails_once: bool = False
    hangs: bool = False
    returns: bool = False


@goqueue.message_type()
@dataclass
class OrderPlaced:
    order_id: int
    placed_at: datetime
    total: Decimal


def report(line):
    os.write(1, f"{line}\n".encode())


def begin(step):
    if step.name == "memory":
        gc.collect()
        report(f"memory {sys.getallocatedblocks() * 64}")
    report(f"started {step.name}")


def is_blocked(step):
    return step.hangs or (step.gate and not os.path.exists(step.gate))


def finish(step):
    if step.fails_once and step.name not in failed:
        failed.add(step.name)
        raise RuntimeError("first attempt")
    report(f"done {step.name}")


def handle(step, message):
    if not step.name:
        return
    begin(step)
    time.sleep(step.ms / 1000)
    while is_blocked(step):
        time.sleep(0.05)
        if message.cancelled:
            report(f"cancelled {step.name}")
            time.sleep(3600 if step.hangs else 0)
            if step.returns:
                return
            raise RuntimeError("interrupted")
    finish(step)


async def handle_async(step, _):
    if not step.name:
        return
    begin(step)
    await asyncio.sleep(step.ms / 1000)
    try:
        while is_blocked(step):
            await asyncio.sleep(0.05)
    except asyncio.CancelledError:
        report(f"cancelled {step.name}")
        await asyncio.sleep(3600 if step.hangs else 0)
        if step.returns:
            return
        raise
    finish(step)


def handle_order(order, _):
    report(f"order {order.order_id} {round(order.placed_at.timestamp() * 1000)} {order.total}")
    return asyncio.sleep(0) if flavor == "asyncio" else None


def value_of(name):
    placed_at = datetime(2030, 1, 2, 3, 4, 5, 678000, timezone(timedelta(hours=2)))
    return OrderPlaced(7, placed_at, Decimal("19.99")) if name == "order" else Step(name)


def workers_of(client):
    router.handler(Step)(handle_async if flavor == "asyncio" else handle)
    if options["handlesOrders"]:
        router.handler(OrderPlaced)(handle_order)
    return [
        client.worker(
            name,
            group=name,
            concurrency=options["concurrency"],
            handler_timeout=options["handlerTimeout"],
            stop_timeout=options["stopTimeout"],
            unknown_type_timeout=options["unknownTypeTimeout"],
        )
        for name in topic.split(",")
    ]


def run_blocking(workers):
    if len(workers) == 1:
        workers[0].run(router)
        return
    signal.signal(signal.SIGTERM, lambda *_: [worker.stop() for worker in workers])  # Only the main thread can handle signals.
    with ThreadPoolExecutor(len(workers)) as threads:
        list(threads.map(lambda worker: worker.run(router), workers))


async def main():
    async with goqueue.AsyncClient(address) as client:
        if command == "work":
            return await asyncio.gather(*(worker.run(router) for worker in workers_of(client)))
        for name in map(str.strip, sys.stdin):
            await client.publish(topic, value_of(name), key=name)
            report(f"published {name}")


if flavor == "asyncio":
    asyncio.run(main())
elif command == "work":
    run_blocking(workers_of(goqueue.Client(address)))
else:
    with goqueue.Client(address) as client:
        for name in map(str.strip, sys.stdin):
            client.publish(topic, value_of(name), key=name)
            report(f"published {name}")
