"""Many workers in one thread. Each has its own connection, and all of them reconnect at the same moment."""

import asyncio
import contextlib
import itertools
import json
import re
import resource
import threading
import time


async def post(reader, writer, path, body):
    """Returns the response, or raises ConnectionError after any error."""
    text = json.dumps(body)
    writer.write(
        f"POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: {len(text)}\r\n\r\n{text}".encode()
    )
    head = await reader.readuntil(b"\r\n\r\n")
    if not head.startswith(b"HTTP/1.1 200"):
        raise ConnectionError(head)
    if length := re.search(rb"(?i)content-length: (\d+)", head):
        return json.loads(await reader.readexactly(int(length[1])))
    content = b""
    while chunk := (await reader.readexactly(int(await reader.readuntil(b"\r\n"), 16) + 2))[:-2]:
        content += chunk
    return json.loads(content)


class Fleet(contextlib.AbstractContextManager):
    def __init__(self, ports, count):
        _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        self.ports, self.connected, self.finished, self.stopping = ports, set(), set(), threading.Event()
        self.thread = threading.Thread(target=asyncio.run, args=(self.run(count),))
        self.thread.start()

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()

    async def run(self, count):
        workers = [asyncio.create_task(self.work(number)) for number in range(count)]
        await asyncio.to_thread(self.stopping.wait)
        for worker in workers:
            worker.cancel()

    async def work(self, number):
        for attempt in itertools.count(number):
            with contextlib.suppress(OSError, EOFError):
                reader, writer = await asyncio.open_connection("127.0.0.1", self.ports[attempt % len(self.ports)])
                with contextlib.closing(writer):
                    for wait in itertools.chain([0], itertools.repeat(20_000)):
                        poll = {"topic": "t", "max": 1, "waitMs": wait, "consumer": f"worker-{number}"}
                        jobs = (await post(reader, writer, "/v1/groups/g/poll", poll))["messages"]
                        self.connected.add(number)
                        for job in jobs:
                            self.finished.add((job["partition"], job["offset"]))
                            await post(reader, writer, "/v1/groups/g/ack", {"receipts": [job["receipt"]]})
            self.connected.discard(number)
            await asyncio.sleep(3 - time.monotonic() % 3)
