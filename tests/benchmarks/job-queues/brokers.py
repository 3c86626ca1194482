"""Starts the brokers of the job benchmarks on loopback."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from testkit import free_ports


def retry(action: Callable[[], object]) -> object:
    deadline = time.monotonic() + 180
    while True:
        try:
            return action()
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def call(port: int, path: str, body: object = None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, {"content-type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return json.load(response)


class Brokers:
    """The processes of one system. `client` is its name in workloads.mjs."""

    client = ""

    def __init__(self, data: Path) -> None:
        data.mkdir(parents=True)
        self.data = data
        self.ports: list[int] = []
        self.pids: list[int] = []
        self._processes: list[subprocess.Popen] = []

    def spawn(self, *command: object, **variables: object) -> subprocess.Popen:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GOQUEUE_")}
        environment |= {name: str(value) for name, value in variables.items()}
        with (self.data / "output.log").open("ab") as log:
            self._processes.append(subprocess.Popen([str(part) for part in command], env=environment, stdout=log, stderr=log))
        return self._processes[-1]

    def await_port(self, port: int) -> None:
        retry(lambda: socket.create_connection(("127.0.0.1", port)).close())

    def close(self) -> None:
        for process in reversed(self._processes):
            process.kill()
            process.wait()


class GoQueue(Brokers):
    client = "goqueue"

    def start(self, programs: Path, nodes: int) -> None:
        self._programs, self._all_ports = programs, free_ports(4 * nodes)
        self.http_ports, self.ports, self.metrics_ports = (self._all_ports[kind::4] for kind in range(3))
        self.nodes = [self.start_node(node) for node in range(nodes)]
        self.pids = [process.pid for process in self.nodes]
        for port in self.http_ports:
            retry(lambda port=port: call(port, "/ready"))

    def start_node(self, node: int) -> subprocess.Popen:
        options = ["--data", self.data / f"n{node}", "--bind", "127.0.0.1"]
        for name, port in zip(("http", "grpc", "metrics", "peer"), self._all_ports[4 * node :]):
            options += [f"--{name}-port", port]
        if len(self.ports) > 1:
            peers = ",".join(f"n{index}=127.0.0.1:{port}" for index, port in enumerate(self._all_ports[3::4]))
            options += ["--node-id", f"n{node}", "--peers", peers, "--cluster-id", "jobs"]
        return self.spawn(self._programs / "goqueue-server", *options)


class Redis(Brokers):
    client = "bullmq"

    def start(self) -> None:
        self.ports = free_ports(1)
        durability = "--appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0".split()
        process = self.spawn("redis-server", "--bind", "127.0.0.1", "--port", self.ports[0], "--dir", self.data, "--save", "", *durability)
        self.pids = [process.pid]
        self.await_port(self.ports[0])


class RabbitMq(Brokers):
    client = "rabbitmq"

    def start(self, nodes: int) -> None:
        """The nodes start one after the other, so that each finds the cluster of the first."""
        epmd, *ports = free_ports(1 + 2 * nodes)
        self.ports = ports[:nodes]
        self.spawn("epmd", "-address", "127.0.0.1", "-port", epmd)
        self.await_port(epmd)
        for node in range(nodes):
            folder = self.data / f"n{node}"
            folder.mkdir()
            members = [f"cluster_formation.classic_config.nodes.{index + 1} = n{index}@localhost" for index in range(node + 1)]
            (folder / "rabbitmq.conf").write_text("\n".join([f"listeners.tcp.default = 127.0.0.1:{ports[node]}", *members, ""]))
            self.spawn(
                "rabbitmq-server",
                HOME=self.data,
                ERL_EPMD_ADDRESS="127.0.0.1",
                ERL_EPMD_PORT=epmd,
                RABBITMQ_CONFIG_FILE=folder / "rabbitmq.conf",
                RABBITMQ_NODENAME=f"n{node}@localhost",
                RABBITMQ_DIST_PORT=ports[nodes + node],
                RABBITMQ_MNESIA_BASE=folder,
                RABBITMQ_LOG_BASE=folder,
                RABBITMQ_PID_FILE=folder / "pid",
                RABBITMQ_ENABLED_PLUGINS_FILE=folder / "plugins",
                RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1}",
            )
            try:
                self.await_port(ports[node])
            finally:
                if (folder / "pid").exists():
                    self.pids.append(int((folder / "pid").read_text()))

    def close(self) -> None:
        for pid in self.pids:  # The start script does not pass SIGKILL on.
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, 9)
        super().close()
