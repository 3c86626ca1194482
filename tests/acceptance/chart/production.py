"""Starts clusters from the files in deploy/production, and follows the offline procedures of docs/operate/kubernetes.md without a shell.

A directory replaces the bucket. The init containers use the API server of `run`, with the rendered ServiceAccount and ClusterRole.
"""

import contextlib
import functools
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import urllib.request
from pathlib import Path
from secrets import token_hex, token_urlsafe

import yaml
from kubelet import BIN, NAMESPACE, Manifest, Pod, of_kind, render, wait_for
from releases import ADDRESSES, CLI, NETWORK, TMP, create_secrets, install, scrape, succeed

FILES = Path(os.environ["GOQUEUE_ROOT"], "deploy/production")
API_PORT, *KUBECTL = sys.argv[1:]
DATA = "/var/lib/goqueue"
ZONES = ["zone-0", "zone-1", "zone-2"]
S3_CREDENTIALS = b"[default]\naws_access_key_id = dummy\naws_secret_access_key = dummy\n"


def kubectl(*words: str, stdin: str = "") -> str:
    return subprocess.check_output([*KUBECTL, "--namespace", NAMESPACE, *words], input=stdin, text=True)


def release(*values: str) -> list[Manifest]:
    store = ["env[0].name=GOQUEUE_TIERING_URL", f"env[0].value=file://{TMP}/chart-store"]
    return render(*store, *values, files=[FILES / "values.yaml"])


def run_init_container(pod: Pod) -> None:
    index = int(pod.name[-1])
    node = {"name": f"machine-{index}", "labels": {"topology.kubernetes.io/zone": ZONES[index]}}
    kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": node}))
    account = pod.root / "etc/goqueue/account"
    account.mkdir()
    (account / "token").write_text(kubectl("create", "token", pod.spec["serviceAccountName"]))
    shutil.copy(TMP / "certificates/apiserver.crt", account / "ca.crt")
    pod.env |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": API_PORT}
    (container,) = pod.spec["initContainers"]
    succeed(pod, [word.replace("$(NODE_NAME)", f"machine-{index}") for word in container["command"] + container["args"]])


def restart(pods: list[Pod], manifests: list[Manifest], probe: str) -> None:
    for pod in pods:
        pod.kill()
    for pod in pods:
        pod.manifests = manifests
        pod.start()
    for pod in pods:
        wait_for(f"the {probe} of {pod.name} succeeds", functools.partial(pod.probe, probe))


def racks(output: str) -> list[str]:
    return sorted(broker["rack"] for broker in json.loads(output))


def repair_metadata(pod: Pod) -> None:
    assert "cannot lock" in pod.run([CLI, "data", "set-aside", DATA, "metadata"]).stderr
    restart([pod], release(f"maintenance.pods={{{pod.name}}}"), "livenessProbe")
    assert not pod.probe("readinessProbe")
    succeed(pod, [CLI, "data", "set-aside", DATA, "metadata"])
    assert pod.process
    pod.process.terminate()
    assert pod.process.wait() == 0
    restart([pod], release(), "readinessProbe")


def recover_majority(survivor: Pod, *others: Pod) -> None:
    restart([survivor, *others], release("maintenance.pods={all}"), "livenessProbe")
    succeed(survivor, [CLI, "cluster", "recover", DATA])
    for pod in others:
        succeed(pod, [CLI, "data", "set-aside", DATA])
    restart([survivor], release(), "readinessProbe")
    restart(list(others), release(), "readinessProbe")
    assert succeed(others[0], [CLI, "consume", "orders", "--from-beginning", "--max=1"]).strip() == "hello"


def check_values() -> None:
    manifests, certificates = release(), create_secrets("production-pki")
    kubectl("apply", "--validate=strict", "-f", "-", stdin=yaml.dump_all(one for one in manifests if "coreos" not in one["apiVersion"]))
    assert of_kind(manifests, "StatefulSet") == of_kind(release("maintenance.pods={all}"), "StatefulSet"), "maintenance restarts all pods"
    secrets = {"goqueue-tls": certificates["server"], "goqueue-peer-tls": certificates["peer"]}
    secrets["goqueue-admin"] = {"admin.key": f"gqk_{token_hex(6)}_{token_urlsafe(32)}".encode()}
    with install(manifests, secrets | {"goqueue-s3": {"credentials": S3_CREDENTIALS}}, run_init_container) as pods:
        first = pods[0]
        assert racks(succeed(first, [CLI, "cluster", "brokers", "-o", "json"])) == ZONES
        succeed(first, [CLI, "topic", "create", "orders"])
        succeed(first, [CLI, "produce", "orders", "-m", "hello"])
        succeed(first, [CLI, "backup", "create"])
        succeed(first, [CLI, "acl", "add", "--user", "prometheus", "--allow", "describe", "--cluster"])
        key = succeed(first, [CLI, "key", "create", "prometheus", "--write", "-"])
        scrape(first, manifests, secrets | {"goqueue-metrics": {"key": key.encode()}})
        succeed(first, [CLI, "debug", "bundle", f"--file={TMP}/bundle.zip"])
        repair_metadata(pods[2])
        recover_majority(*pods)


def check_configuration_file() -> None:
    folder = TMP / "servers"
    create_secrets("servers/tls")
    (folder / "s3-credentials").write_bytes(S3_CREDENTIALS)
    text = re.sub(r"s3://\S+", f"file://{TMP}/server-store", (FILES / "goqueue.yaml").read_text()).replace("/etc/goqueue", str(folder))
    env = {name: value for name, value in os.environ.items() if not name.startswith("GOQUEUE_")}
    with contextlib.ExitStack() as stack:
        nodes = []
        for number, (address, zone) in enumerate(zip(ADDRESSES, ZONES), 1):
            config = folder / f"n{number}.yaml"
            config.write_text(re.sub(r"n(\d)\.example\.com", rf"{NETWORK}.\1", re.sub(r": n1(?!=)", f": n{number}", text)))
            command = [f"{BIN}/goqueue-server", f"--config={config}", f"--bind={address}", f"--data={folder}/n{number}", f"--rack={zone}"]
            nodes.append(stack.enter_context(subprocess.Popen(command, env=env, stdout=subprocess.PIPE)))
            stack.callback(nodes[-1].kill)
        assert all(node.stdout and b'"ready"' in node.stdout.readline() for node in nodes)

        ca, key = folder / "tls/ca.pem", folder / "n1/admin.key"
        cli = [f"{BIN}/goqueue", f"--server=https://{ADDRESSES[0]}:9000", f"--tls-ca={ca}", "--key-file=-"]
        subprocess.run([*cli, "topic", "create", "orders"], input=key.read_bytes(), env=env, check=True)
        subprocess.run([*cli, "backup", "create"], input=key.read_bytes(), env=env, check=True)
        assert subprocess.run([*cli[:-1], "topic", "list"], env=env, capture_output=True, check=False).returncode != 0
        headers = {"Authorization": f"Bearer {key.read_text().strip()}"}
        request = urllib.request.Request(f"https://{ADDRESSES[0]}:9090/metrics", headers=headers)
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca), timeout=60) as response:
            assert b"goqueue_" in response.read()


if __name__ == "__main__":
    for store in ("chart-store", "server-store"):
        (TMP / store).mkdir()
    check_configuration_file()
    check_values()
