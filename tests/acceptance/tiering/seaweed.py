"""An S3 server on loopback, with dummy credentials and without telemetry."""

import json
import os
import re
import subprocess
import urllib.request
from pathlib import Path

from nodes import free_port, wait

BUCKET = "archive"
KEY_ID, SECRET = "dummy", "dummy-secret"


class Seaweed:
    def __init__(self, name: str = "s3", secret: str = SECRET) -> None:
        self.folder = Path(os.environ["JUDGE_TMP"], name)
        self.folder.mkdir()
        self.credentials = self.folder / "credentials"
        self.secret = secret
        self.write_credentials(secret)
        self.port = free_port()

    def __enter__(self) -> "Seaweed":
        actions = ["Admin", "Read", "Write", "List"]
        broker = {"name": "broker", "credentials": [{"accessKey": KEY_ID, "secretKey": self.secret}], "actions": actions}
        test = {"name": "anonymous", "actions": actions}  # for the unsigned requests of this class
        (self.folder / "s3.json").write_text(json.dumps({"identities": [broker, test]}))
        command = ["weed", "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"]
        command += ["-master.peers=none", "-volume.max=100", "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"]
        command += ["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", f"-s3.port={self.port}", f"-s3.port.grpc={free_port()}"]
        command += [f"-{part}.{port}={free_port()}" for part in ("master", "volume", "filer") for port in ("port", "port.grpc")]
        with (self.folder / "log").open("wb") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        try:
            wait("the bucket is created", lambda: self.accepts("", b""))
            wait("the S3 server is writable", lambda: self.accepts("/ready", b"ready"))
        except BaseException:
            self.__exit__()
            print((self.folder / "log").read_text()[-3000:])
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def write_credentials(self, secret: str) -> None:
        self.credentials.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {secret}\n")

    def node_options(self, prefix: str, *settings: str, port: int = 0) -> list[str]:
        store = [f"url=s3://{BUCKET}/{prefix}", f"endpoint=http://127.0.0.1:{port or self.port}", f"credentials-file={self.credentials}"]
        return [word for setting in (*store, *settings) for word in ("--set", f"tiering.{setting}")]

    def request(self, method: str, path: str, body: bytes | None = None) -> bytes:
        headers = {"content-type": "application/octet-stream"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/{BUCKET}{path}", body, headers, method=method)
        with urllib.request.urlopen(request, timeout=30) as response:
            return bytes(response.read())

    def accepts(self, path: str, body: bytes) -> bool:
        try:
            self.request("PUT", path, body)
        except OSError:
            return False
        return True

    def keys(self, prefix: str) -> list[str]:
        """Returns the first page of a listing, without folder markers."""
        return re.findall(r"<Key>([^<]*[^/<])</Key>", self.request("GET", f"?list-type=2&prefix={prefix}").decode())
