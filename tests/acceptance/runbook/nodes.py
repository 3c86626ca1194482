"""Real nodes on loopback, and an interpreter for the shell blocks of the runbook."""

import json
import os
import re
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from testkit import free_port as free_port

RUNBOOK = Path(os.environ["GOQUEUE_ROOT"], "docs/runbook.md").read_text(encoding="utf-8")
BIN = os.environ["GOQUEUE_BIN"]
TIMEOUT = 60


def wait(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.1)


class Node:
    def __init__(self, name: str, folder: Path) -> None:
        self.name = name
        self.disk = folder / name
        self.disk.mkdir(parents=True)
        self.data = self.disk / "data"
        self.log = folder / f"{name}.log"
        self.ports = {listener: free_port() for listener in ("http", "grpc", "metrics", "peer")}
        self.options: list[str] = []
        self.headers = {"content-type": "application/json"}
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        command = [f"{BIN}/goqueue-server", f"--node-id={self.name}", f"--data={self.data}", "--set", "maintenance.interval=1s"]
        command += [f"--{listener}-port={port}" for listener, port in self.ports.items()]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command + self.options, stdout=log, stderr=log)

    def wait_ready(self) -> None:
        wait(f"{self.name} is ready", lambda: self.call("GET", "/ready")[0] == 200)

    def stop(self) -> None:
        assert self.process is not None
        self.process.terminate()
        assert self.process.wait(TIMEOUT) == 0, f"{self.name} did not stop cleanly"

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def call(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.ports['http']}{path}", data, self.headers, method=method
        )
        try:
            with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
                return response.status, json.loads(response.read() or b"null")
        except urllib.error.HTTPError as rejection:
            return rejection.code, json.loads(rejection.read())
        except OSError as failure:
            return 0, str(failure)

    def ok(self, method: str, path: str, body: object = None) -> Any:
        status, response = self.call(method, path, body)
        assert status // 100 == 2, f"{method} {path}: {status} {response}"
        return response


class Cluster:
    def __init__(self, name: str) -> None:
        self.folder = Path(os.environ["JUDGE_TMP"], name)
        self.nodes = [Node(f"n{number}", self.folder) for number in (1, 2, 3)]
        for node in self.nodes:
            node.options = ["--peers", ",".join(f"{peer.name}=127.0.0.1:{peer.ports['peer']}" for peer in self.nodes)]

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()

    def follow(self, heading: str) -> str:
        """Runs a section line by line, each on the node that its comment names. This class takes the place of systemd."""
        section = re.split(r"^##+ ", RUNBOOK.split(f"### {heading}\n")[1], flags=re.M)[0]
        lines = "".join(re.findall(r"^```sh\n(.*?)^```", section, re.M | re.S)).splitlines()
        assert lines, f"no commands under '{heading}'"
        output = ""
        for line in lines:
            print(f"$ {line}", flush=True)
            named = re.search(r"# on n(\d)", line)
            node = self.nodes[int(named[1]) - 1 if named else 0]
            if line.startswith("systemctl start "):
                node.start()
                node.wait_ready()
            elif line.startswith("systemctl stop "):
                node.stop()
            else:
                output += self.shell(node, line)
        return output

    def shell(self, node: Node, line: str) -> str:
        environment = os.environ | {
            "PATH": f"{BIN}:{os.environ['PATH']}",
            "DATA": str(node.data),
            "GOQUEUE_SERVER": f"127.0.0.1:{node.ports['grpc']}",
            "GOQUEUE_CLI_CONFIG": str(self.folder / "cli.yaml"),
        }
        result = subprocess.run(
            ["bash", "-euo", "pipefail", "-c", line], env=environment, cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT
        )
        print(result.stdout + result.stderr, end="", flush=True)
        assert result.returncode == 0, f"exit code {result.returncode}: {line}\n{result.stderr[-1000:]}"
        return result.stdout + result.stderr
