"""Starts the programs under test and reads their output."""

import os
import socket
import subprocess
import time
from contextlib import ExitStack
from itertools import count

ROOT, BIN, TMP = (os.environ[name] for name in ("GOQUEUE_ROOT", "GOQUEUE_BIN", "JUDGE_TMP"))
DOTNET = ["dotnet", f"{ROOT}/tests/acceptance/GoQueue.ScenarioClient/bin/Release/net10.0/GoQueue.ScenarioClient.dll"]

_ports = count(12000 + os.getpid() % 5000)


def until(condition):
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.05)


class Process(subprocess.Popen):
    def __init__(self, command, log):
        self.log = log
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GOQUEUE_")}
        with log.open("a") as output:
            super().__init__(command, stdin=subprocess.PIPE, stdout=output, stderr=output, text=True, env=environment)

    def send(self, *lines):
        print(*lines, sep="\n", file=self.stdin, flush=True)

    def printed(self, prefix):
        return [line.removeprefix(prefix) for line in self.log.read_text().splitlines() if line.startswith(prefix)]

    def crash(self):
        self.kill()
        self.wait()


def free_ports(*names):
    """Ports below the ephemeral range, which no connection can take while the broker is down."""
    free = []
    with ExitStack() as sockets:
        while len(free) < len(names):
            port = next(_ports)
            try:
                sockets.enter_context(socket.create_server(("127.0.0.1", port)))
            except OSError:
                continue
            free.append(port)
    return dict(zip(names, free))
