"""Three nodes with TLS, authentication, backups and a memory limit, and a REST client for them."""
import http.client
import json
import os
import pathlib
import secrets
import signal
import ssl
import subprocess
import sys
import time
import urllib.request

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from testkit import named_ports

NODES = ("n1", "n2", "n3")
LISTENERS = ("http", "grpc", "kafka", "sqs", "metrics", "peer")
MEMORY_LIMIT = 512 << 20


def until(what, condition, seconds=120):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"not within {seconds} s: {what}"
        time.sleep(0.5)


class Cluster:
    def __init__(self, programs: pathlib.Path, work: pathlib.Path):
        self.programs, self.work, self.running = programs, work, {}
        self.ports = {node: named_ports(*LISTENERS) for node in NODES}
        self.certificate, self.key_file = work / "node.pem", work / "admin.key"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30", "-subj", "/CN=soak",
             "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", work / "node.key", "-out", self.certificate], check=True, capture_output=True)
        for secret in (work / "secret", work / "sqs-secret"):
            secret.touch(0o600)
            secret.write_text(secrets.token_hex(32))
        self.tls = ssl.create_default_context(cafile=self.certificate)
        self.headers = {"content-type": "application/json"}

    def boot(self):
        self.start(NODES[0])  # creates the key that all nodes share
        until("the admin key exists", lambda: self.key_file.exists() and self.key_file.read_text().strip())
        self.headers["authorization"] = f"Bearer {self.key_file.read_text().strip()}"
        for node in NODES[1:]:
            self.start(node)
        self.await_healthy()

    def start(self, node):
        settings = {
            "auth.enabled": "true", "auth.admin-key-file": self.key_file, "peer-auth.secret-file": self.work / "secret",
            "tls.certificate": self.certificate, "tls.key": self.work / "node.key", "tiering.url": (self.work / "store").as_uri(),
            "sqs.secret-file": self.work / "sqs-secret",
            "topics.deleted-retention": "1m",  # with the default, deleted topics would accumulate for a day
            "storage.tail-cache": "512KiB",  # with the default, this cache would keep filling for longer than an hour
        }
        arguments = [self.programs / "goqueue-server", "--node-id", node, "--cluster-id", "soak", "--data", self.work / node,
                     "--peers", ",".join(f"{one}=127.0.0.1:{self.ports[one]['peer']}" for one in NODES)]
        for listener, port in self.ports[node].items():
            arguments += [f"--{listener}-port", str(port)]
        for name, value in settings.items():
            arguments += ["--set", f"{name}={value}"]
        # The runtime sizes its heap as in a container with this memory limit.
        environment = os.environ | {"DOTNET_GCTotalPhysicalMemory": f"{MEMORY_LIMIT:x}", "DOTNET_GCHeapHardLimit": f"{MEMORY_LIMIT * 3 // 4:x}"}
        environment.pop("GOQUEUE_BIN", None)  # the server would warn about an unknown option
        with open(self.work / f"{node}.log", "ab") as log:
            self.running[node] = subprocess.Popen(arguments, stdout=log, stderr=log, env=environment)
        (self.work / f"{node}.pid").write_text(str(self.running[node].pid))

    def crash(self, node):
        process = self.running.pop(node)
        process.kill()
        process.wait()

    def await_healthy(self):
        def is_healthy():
            for node, process in self.running.items():
                assert process.poll() is None, f"{node} ended with exit code {process.returncode}"
            responses = [Rest(self, node).call("GET", "/v1/admin/health") for node in NODES]
            return all(status == 200 and body["healthy"] for status, body in responses)
        until("the cluster is healthy", is_healthy)

    def metrics(self, node):
        """The node's unlabelled metrics."""
        request = urllib.request.Request(f"https://127.0.0.1:{self.ports[node]['metrics']}/metrics", headers=self.headers)
        with urllib.request.urlopen(request, timeout=5, context=self.tls) as response:
            lines = [line.split() for line in response.read().decode().splitlines() if not line.startswith("#") and "{" not in line]
        return {line[0]: float(line[1]) for line in lines if line}

    def goqueue(self, *arguments):
        """The command line of a CLI command as the admin."""
        servers = ",".join(f"https://127.0.0.1:{self.ports[node]['grpc']}" for node in NODES)
        return [self.programs / "goqueue", *arguments, "--server", servers, "--tls-ca", self.certificate, "--key-file", self.key_file]

    def stop(self):
        for process in self.running.values():
            process.send_signal(signal.SIGCONT)
            process.terminate()
        for process in self.running.values():
            try:
                process.wait(60)
            except subprocess.TimeoutExpired:
                process.kill()


class Rest:
    """One connection, which moves to the next node after a failure. Not thread-safe."""

    listener = "http"

    def __init__(self, cluster, node):
        self.cluster, self.turn, self.connection = cluster, NODES.index(node), None

    def call(self, method, path, body=None):
        """Returns the status and the body. The status is 0 if the node did not respond."""
        if self.connection is None:
            port = self.cluster.ports[NODES[self.turn % len(NODES)]][self.listener]
            self.connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=30, context=self.cluster.tls)
        try:
            self.send(method, path, body)
            response = self.connection.getresponse()
            text = response.read()
            return response.status, json.loads(text) if text else None
        except (OSError, http.client.HTTPException) as failure:
            self.connection.close()
            self.connection, self.turn = None, self.turn + 1
            return 0, {"detail": str(failure)}

    def send(self, method, path, body):
        self.connection.request(method, path, None if body is None else json.dumps(body), self.cluster.headers)

    def insist(self, method, path, body=None, accepted=()):
        """Retries a request until it succeeds, or until it returns an accepted status."""
        end = time.monotonic() + 120
        while True:
            status, response = self.call(method, path, body)
            if 200 <= status < 300 or status in accepted:
                return response
            assert status != 400 and time.monotonic() < end, f"{method} {path} keeps failing: {status} {response}"
            time.sleep(0.5)
