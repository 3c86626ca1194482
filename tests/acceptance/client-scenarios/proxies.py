"""Runs the files in deploy/proxies. Only addresses, paths, system users and the time limit of a reload are replaced."""

import random
import re
import secrets
import signal
import socket
import subprocess
from pathlib import Path

from processes import BIN, ROOT, Process, until

NETWORK = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
NODES = [f"{NETWORK}.{number}" for number in (1, 2, 3)]
PROXY, CLIENT = f"{NETWORK}.10", f"{NETWORK}.20"


def shipped(name: str, folder: Path) -> str:
    text = Path(ROOT, "deploy/proxies", name).read_text()
    for pattern, replacement in {
        r"grpc: n1.example.com": "grpc: 127.0.0.1:1",  # The clients cannot reach the advertised address.
        r"n(\d)\.example\.com": rf"{NETWORK}.\1",
        r"mq\.example\.com": PROXY,
        r"192\.0\.2\.10": "127.0.0.1",
        r"(bind|listen) :?(\d+)": rf"\1 {PROXY}:\2",
        r"/(etc/goqueue(-proxy)?|run|var/log/nginx)/": f"{folder}/",
        r"/dev/log": "stderr",
        r"(?m)^ *(user|group) .*": "",
        r" 90s": " 1s",
    }.items():
        text = re.sub(pattern, replacement, text)
    return text


def start_nodes(folder: Path) -> list[Process]:
    subprocess.run([f"{BIN}/goqueue", "cert", "create", f"--out={folder}/pki", f"--host={PROXY}"], check=True, capture_output=True)
    (folder / "server.pem").write_text("\n".join((folder / "pki" / name).read_text() for name in ("server.pem", "server.key")))
    for name in ("cluster.secret", "sqs.secret"):
        (folder / name).write_text(secrets.token_hex(32))
    (folder / "goqueue.yaml").write_text(shipped("goqueue.yaml", folder))
    nodes = []
    for number, address in enumerate(NODES, 1):
        own = [f"node-id=n{number}", f"data={folder}/n{number}", f"bind={address}"]
        own += [f"advertise.kafka={address}", f"advertise.kafka-external={PROXY}:950{number}"]
        command = [f"{BIN}/goqueue-server", f"--config={folder}/goqueue.yaml", *(f"--set={option}" for option in own)]
        nodes.append(Process(command, folder / f"n{number}.log"))
    return nodes


class Proxy:
    def __init__(self, program: str, folder: Path, config: str | None = None) -> None:
        name, flags, self._reload_signal = {
            "haproxy": ("haproxy.cfg", ["-W", "-db", "-f"], signal.SIGUSR2),
            "nginx": ("nginx.conf", ["-e", "stderr", "-g", "daemon off;", "-c"], signal.SIGHUP),
        }[program]
        (folder / name).write_text(config or shipped(name, folder))
        self._process = Process([f"/usr/sbin/{program}", *flags, folder / name], folder / f"{program}.log")

    def __enter__(self) -> "Proxy":
        until(self._is_serving)
        return self

    def __exit__(self, *_: object) -> None:
        self._process.terminate()
        self._process.wait()

    def workers(self) -> set[str]:
        return set(subprocess.run(["pgrep", "-P", str(self._process.pid)], capture_output=True, text=True, check=False).stdout.split())

    def reload(self) -> None:
        self._process.send_signal(self._reload_signal)

    def _is_serving(self) -> bool:
        assert self._process.poll() is None, self._process.log.read_text()
        with socket.socket() as probe:
            return probe.connect_ex((PROXY, 9503)) == 0 and bool(self.workers())
