"""A client of the SQS JSON protocol with Signature Version 4."""
import hashlib
import hmac
import json
import re
import subprocess
import time

from cluster import Rest


def create_key(cluster):
    """Returns the access key id and the secret."""
    command = cluster.goqueue("key", "create", "sqs", "--role", "admin", "--aws")
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return tuple(re.search(rf"{name}=['\"]?([^\s'\"]+)", output)[1] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"))


class Sqs(Rest):
    """Takes the name of an operation in place of a path."""

    listener = "sqs"

    def __init__(self, cluster, node, key):
        super().__init__(cluster, node)
        self.key = key

    def send(self, method, path, body):
        payload, now = json.dumps(body), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {"content-type": "application/x-amz-json-1.0", "host": f"127.0.0.1:{self.connection.port}", "x-amz-date": now,
                   "x-amz-target": f"AmazonSQS.{path}"}
        names, scope = ";".join(headers), f"{now[:8]}/us-east-1/sqs/aws4_request"
        canonical = "\n".join([method, "/", "", *(f"{name}:{value}" for name, value in headers.items()), "", names, digest(payload)])
        signature = f"AWS4{self.key[1]}".encode()
        for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest(canonical)}"):
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={self.key[0]}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        self.connection.request(method, "/", payload, headers)


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()
