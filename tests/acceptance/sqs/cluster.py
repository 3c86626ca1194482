"""Three authenticated nodes with SQS listeners, and a load balancer in front of them."""

import json
import secrets
import selectors
import socket
import subprocess
import threading
from contextlib import suppress
from itertools import cycle
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen

from processes import BIN, TMP, Process, named_ports, until

FOLDER = Path(TMP)


class Cluster:
    def __init__(self) -> None:
        self.ports = {f"n{number}": named_ports("http", "grpc", "peer", "sqs") for number in (1, 2, 3)}
        self.nodes: dict[str, Process] = {}
        peers = ",".join(f"{name}=127.0.0.1:{ports['peer']}" for name, ports in self.ports.items())
        settings = ["auth.enabled=true", "replication.leader-balance-interval=0"]
        for option in ("peer-auth.secret-file", "sqs.secret-file"):
            (FOLDER / option).touch(0o600)
            (FOLDER / option).write_text(secrets.token_hex(32))
            settings.append(f"{option}={FOLDER / option}")
        for name, ports in self.ports.items():
            command = [f"{BIN}/goqueue-server", "--data", str(FOLDER / name), "--bind", "127.0.0.1", "--metrics-port", "0"]
            command += ["--node-id", name, "--peers", peers]
            command += [part for setting in settings for part in ("--set", setting)]
            command += [part for listener, port in ports.items() for part in (f"--{listener}-port", str(port))]
            self.nodes[name] = Process(command, FOLDER / f"{name}.log")

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes.values():
            node.crash()

    def await_ready(self) -> None:
        until(lambda: all('"event":"ready"' in node.log.read_text() for node in self.nodes.values()))

    def goqueue(self, *arguments: str) -> str:
        """Runs the CLI as the bootstrap admin of n1."""
        admin = ["--server", f"127.0.0.1:{self.ports['n1']['grpc']}", "--key-file", str(FOLDER / "n1/admin.key")]
        return subprocess.run([f"{BIN}/goqueue", *admin, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout

    def rest(self, path: str, body: object = None) -> Any:
        """Calls n1 as its bootstrap admin."""
        headers = {"Authorization": f"Bearer {(FOLDER / 'n1/admin.key').read_text().strip()}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        with urlopen(Request(f"http://127.0.0.1:{self.ports['n1']['http']}{path}", data, headers), timeout=60) as response:
            return json.load(response)

    def move_leader(self, topic: str, node: str) -> None:
        def partition() -> Any:
            return self.rest(f"/v1/topics/{topic}")["partitions"][0]

        until(lambda: node in partition()["inSync"])
        if partition()["leader"] != node:
            self.rest("/v1/admin/transfer-leader", {"topic": topic, "partition": 0, "to": node})
        until(lambda: partition()["leader"] == node)


class LoadBalancer:
    """Forwards each TCP connection to the next node that accepts it."""

    def __init__(self, ports: list[int]) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._ports = ports
        self.endpoint = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        for first in cycle(range(len(self._ports))):
            client, _ = self._listener.accept()
            threading.Thread(target=self._serve, args=(client, self._ports[first:] + self._ports[:first]), daemon=True).start()

    def _serve(self, client: socket.socket, ports: list[int]) -> None:
        with client, suppress(OSError):
            for port in ports:
                with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)) as node:
                    return self._forward(client, node)

    @staticmethod
    def _forward(client: socket.socket, node: socket.socket) -> None:
        with selectors.DefaultSelector() as readable:
            for source, target in ((client, node), (node, client)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                readable.register(source, selectors.EVENT_READ, target)
            while True:
                for ready, _ in readable.select():
                    source = client if ready.data is node else node
                    if not (data := source.recv(1 << 16)):
                        return
                    ready.data.sendall(data)
