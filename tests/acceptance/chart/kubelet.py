"""Runs the pods of a rendered chart as local processes, with the rendered arguments, variables, ConfigMap and Secrets.

Three things differ from Kubernetes: container paths are below a temporary directory, each pod listens on its own loopback address,
which replaces its DNS name, and a small name server on loopback stands in for the headless Service.
"""

import base64
import http.client
import os
import re
import socket
import ssl
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import yaml

Manifest = dict[str, Any]
Secrets = dict[str, dict[str, bytes]]

BIN = os.environ["GOQUEUE_BIN"]
CHART = f"{os.environ['GOQUEUE_ROOT']}/deploy/helm/goqueue"
NAMESPACE = "trade"


def render(*values: str, release: str = "shop", files: Sequence[Path] = (), chart: str = CHART) -> list[Manifest]:
    command = ["helm", "template", release, chart, "--skip-tests", "--namespace", NAMESPACE, *(f"--set={value}" for value in values)]
    command += [f"--values={file}" for file in files]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise ValueError(result.stderr)
    return [manifest for manifest in yaml.safe_load_all(result.stdout) if manifest]


def of_kind(manifests: list[Manifest], kind: str) -> list[Manifest]:
    return [manifest for manifest in manifests if manifest["kind"] == kind]


def config_maps_of(manifests: list[Manifest]) -> dict[str, dict[str, str]]:
    return {config_map["metadata"]["name"]: config_map["data"] for config_map in of_kind(manifests, "ConfigMap")}


def wait_for(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.1)


def start_name_server(addresses: list[str]) -> str:
    """Responds to every A query with the addresses, and to other queries with no records. Returns the server's address."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 0))

    def serve() -> None:
        while True:
            query, client = server.recvfrom(1500)
            question = query[12 : query.index(0, 12) + 5]
            found = addresses if question[-4:-2] == b"\0\1" else []
            records = b"".join(struct.pack(">HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address) for address in found)
            server.sendto(query[:2] + struct.pack(">HHHHH", 0x8180, 1, len(found), 0, 0) + question + records, client)

    threading.Thread(target=serve, daemon=True).start()
    return f"127.0.0.1:{server.getsockname()[1]}"


class Pod:
    def __init__(self, manifests: list[Manifest], secrets: Secrets, index: int, address: str, name_server: str, root: Path) -> None:
        (stateful_set,) = of_kind(manifests, "StatefulSet")
        self.manifests = manifests
        self.spec = spec = stateful_set["spec"]["template"]["spec"]
        (self.container,) = spec["containers"]
        self.name = f"{stateful_set['metadata']['name']}-{index}"
        self.dns_name = f"{self.name}.{stateful_set['spec']['serviceName']}.{NAMESPACE}.svc"
        self.address = address
        self.root = root / self.name
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.process: subprocess.Popen[bytes] | None = None
        self._mount(spec["volumes"], manifests, secrets)

        # The image sets GOQUEUE_IMAGE_DATA, and the container runtime sets HOME.
        self.env = {name: value for name, value in os.environ.items() if name in ("PATH", "DOTNET_ROOT", "DOTNET_TC_CallCountThreshold")}
        self.env |= {"GOQUEUE_IMAGE_DATA": f"{self.root}/var/lib/goqueue", "HOME": str(self.root)}
        fields = {"metadata.name": self.name, "metadata.labels['topology.kubernetes.io/zone']": f"label-{index}"}
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if "configMapKeyRef" in source:
                value = config_maps_of(manifests)[source["configMapKeyRef"]["name"]][source["configMapKeyRef"]["key"]]
            else:
                value = fields[source["fieldRef"]["fieldPath"]] if source else variable["value"]
            self.env[variable["name"]] = self._localize(value)
        self.env |= {"GOQUEUE_BIND": address, "GOQUEUE_SEED_DNS_SERVER": name_server}

    def start(self) -> None:
        (source,) = self.container["envFrom"]
        env = config_maps_of(self.manifests).get(source["configMapRef"]["name"], {}) | self.env
        with open(self.root / "log", "ab") as log:
            command = [f"{BIN}/goqueue-server", *map(self._localize, self.container["args"])]
            self.process = subprocess.Popen(command, env=env, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def log(self) -> str:
        return (self.root / "log").read_text()

    def run(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        """Like kubectl exec."""
        return subprocess.run(list(map(self._localize, command)), env=self.env, capture_output=True, text=True, timeout=120, check=False)

    def get(self, port: str, path: str, tls: ssl.SSLContext | None, headers: dict[str, str], server_name: str = "") -> tuple[int, str]:
        connection = http.client.HTTPConnection(self.address, self.ports[port], timeout=30)
        try:
            connection.connect()
            if tls:
                connection.sock = tls.wrap_socket(connection.sock, server_hostname=server_name or self.address)
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def probe(self, name: str) -> bool:
        """Like the kubelet, which connects to the pod's address, presents no certificate and verifies none."""
        assert self.process and self.process.poll() is None, f"{self.name} has exited:\n{self.log()}"
        probe = self.container[name]["httpGet"]
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        try:
            return self.get(probe["port"], probe["path"], tls if probe.get("scheme") == "HTTPS" else None, {})[0] == 200
        except ConnectionRefusedError:
            return False

    def _mount(self, volumes: list[Manifest], manifests: list[Manifest], secrets: Secrets) -> None:
        generated = {
            secret["metadata"]["name"]: {key: base64.b64decode(value) for key, value in secret["data"].items()}
            for secret in of_kind(manifests, "Secret")
        }
        annotations = of_kind(manifests, "StatefulSet")[0]["spec"]["template"]["metadata"]["annotations"]
        by_name = {volume["name"]: volume for volume in volumes}
        for mount in self.container["volumeMounts"]:
            path, volume = Path(f"{self.root}{mount['mountPath']}"), by_name.get(mount["name"], {})
            if "downwardAPI" in volume:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(self._localize(annotations["goqueue/config"]))
                continue
            path.mkdir(parents=True)
            if "secret" in volume:
                for key, content in (secrets | generated)[volume["secret"]["secretName"]].items():
                    (path / key).write_bytes(content)
                    (path / key).chmod(volume["secret"]["defaultMode"])

    def _localize(self, text: str) -> str:
        text = text.replace("$(GOQUEUE_NODE_ID)", self.name).replace("127.0.0.1:", f"{self.address}:").replace(self.dns_name, self.address)
        return re.sub(r"/(etc|var/lib)/goqueue", lambda path: f"{self.root}{path[0]}", text).replace("/opt/goqueue", BIN)
