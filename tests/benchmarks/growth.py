#!/usr/bin/env python3
"""Measures what short-lived clients leave behind on one node. Usage: growth.py BIN_DIR [COUNT [KIND...]]"""

import asyncio
import json
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

CONNECTIONS = 64
Post = Callable[[str, object], Awaitable[Any]]


async def groups(post: Post, number: int) -> None:
    await consume(post, f"group-{number}", "worker")


async def consumers(post: Post, number: int) -> None:
    if number % 100 == 0:
        await post("/v1/topics/t/batch", {"messages": [{"value": "x"}] * 100})
    await consume(post, "group", f"worker-{number}")


async def producers(post: Post, number: int) -> None:
    producer = (await post("/v1/producers", {}))["producer"]
    await post(f"/v1/topics/t/publish?producer={producer}&number=0", {"value": number})


async def transactions(post: Post, number: int) -> None:
    transaction = await post("/v1/transactions/begin", {"transactionalId": f"id-{number}"})
    await post("/v1/transactions/publish", {**transaction, "topic": "t", "value": "x"})
    await post("/v1/transactions/commit", transaction)


async def consume(post: Post, group: str, consumer: str) -> None:
    for message in (await post(f"/v1/groups/{group}/poll", {"topic": "t", "max": 1, "consumer": consumer}))["messages"]:
        await post(f"/v1/groups/{group}/ack", {"receipts": [message["receipt"]]})


async def create_topic(post: Post, _: int) -> None:
    await post("/v1/topics", {"name": "t", "partitions": 1})
    await post("/v1/topics/t/batch", {"messages": [{"value": "x"}] * 100})


async def run_clients(address: str, client: Callable[[Post, int], Awaitable[None]], numbers: Iterator[int]) -> None:
    async def connect() -> None:
        host, port = address.rsplit(":", 1)
        reader, writer = await asyncio.open_connection(host, port)

        async def post(path: str, body: object) -> Any:
            text = json.dumps(body)
            headers = f"host: {address}\r\ncontent-type: application/json\r\ncontent-length: {len(text)}"
            writer.write(f"POST {path} HTTP/1.1\r\n{headers}\r\n\r\n{text}".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            if length := re.search(rb"(?i)content-length: (\d+)", head):
                response = await reader.readexactly(int(length[1]))
            else:
                response = b"".join((await reader.readuntil(b"\r\n0\r\n\r\n")).split(b"\r\n")[1::2])
            assert head.startswith(b"HTTP/1.1 2"), (path, response)
            return json.loads(response)

        for number in numbers:
            await client(post, number)
        writer.close()

    await asyncio.gather(*(connect() for _ in range(CONNECTIONS)))


def read_metric(address: str, name: str) -> float:
    with urllib.request.urlopen(f"http://{address}/metrics") as response:
        return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)", response.read().decode(), re.M)))


def measure(binaries: str, count: int, client: Callable[[Post, int], Awaitable[None]]) -> None:
    ports = [f"--{listener}-port=0" for listener in ("http", "grpc", "metrics", "peer")]
    with tempfile.TemporaryDirectory() as data:
        command = [f"{binaries}/goqueue-server", "--data", data, *ports]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                assert server.stdout is not None
                ready = json.loads(server.stdout.readline())
                asyncio.run(run_clients(ready["http"], create_topic, iter([0])))
                before, started = read_metric(ready["metrics"], "process_resident_memory_bytes"), time.monotonic()
                asyncio.run(run_clients(ready["http"], client, iter(range(count))))
                after, seconds = read_metric(ready["metrics"], "process_resident_memory_bytes"), time.monotonic() - started
            finally:
                server.terminate()
        metadata = sum(file.stat().st_size for file in Path(data).glob("metadata/**/*") if file.is_file())
        state = max(file.stat().st_size for file in Path(data).glob("partitions/*/*.state"))
    print(
        f"{count} {client.__name__} in {seconds:.0f} s: resident memory {before / 1e6:.0f} -> {after / 1e6:.0f} MB, "
        f"metadata directory {metadata / 1e6:.1f} MB, partition state {state / 1e6:.1f} MB",
        flush=True,
    )


if __name__ == "__main__":
    for kind in (groups, consumers, producers, transactions):
        if kind.__name__ in sys.argv[3:] or not sys.argv[3:]:
            measure(sys.argv[1], int(sys.argv[2]) if sys.argv[2:] else 100_000, kind)
