"""Runs workers in a process of their own, because signals and imports affect the whole process."""

import os
import subprocess
import sys

import pytest
from goqueue import Client

START = """
import asyncio, os, signal, sys, threading, goqueue
url, topic = sys.argv[1:]
client, started = goqueue.Client(url), threading.Semaphore(0)

async def handle(_):
    started.release()

def terminate():
    for _ in range(3):
        started.acquire()
    os.kill(os.getpid(), signal.SIGTERM)

def blocking(group):
    worker = client.worker(topic, group=topic + group)
    return lambda: worker.run(lambda _: started.release())

def in_event_loop(group):
    worker = goqueue.AsyncClient(url).worker(topic, group=topic + group)
    return lambda: asyncio.run(worker.run(handle))

def on_thread(group):
    return threading.Thread(target=blocking(group)).start

for target in (blocking("a"), in_event_loop("b"), terminate):
    threading.Thread(target=target).start()
"""


def exit_code(program: str, *arguments: str) -> int:
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    return subprocess.run([sys.executable, "-c", program, *arguments], env=environment, timeout=60, check=False).returncode


@pytest.mark.parametrize("third_worker", ["blocking", "in_event_loop", "on_thread"])
def test_sigterm_drains_the_workers_of_all_threads(client: Client, url: str, topic: str, third_worker: str) -> None:
    client.publish(topic, "a")
    assert exit_code(f"{START}{third_worker}('c')()", url, topic) == 0


def test_sigterm_ends_a_process_without_a_running_worker() -> None:
    assert exit_code("import goqueue, signal; goqueue.Client().worker('t', group='g'); signal.raise_signal(signal.SIGTERM)") < 0


def test_the_backend_of_anyio_is_imported_before_the_first_request() -> None:
    assert exit_code("import goqueue, sys; goqueue.AsyncClient(); sys.modules['anyio._backends._asyncio']") == 0
