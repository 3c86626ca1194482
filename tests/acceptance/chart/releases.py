"""Checks the rendered manifests, then runs their probes, preStop hook and ServiceMonitor against real nodes."""

import contextlib
import functools
import itertools
import json
import os
import random
import re
import socket
import ssl
import struct
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from kubelet import BIN, NAMESPACE, Manifest, Pod, Secrets, of_kind, render, start_name_server, wait_for

TMP = Path(os.environ["JUDGE_TMP"])
CLI = "/opt/goqueue/goqueue"
SERVICE = f"shop-goqueue.{NAMESPACE}.svc"
NETWORK = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
ADDRESSES = [f"{NETWORK}.{host}" for host in (1, 2, 3)]

AUTH = ["config.auth.enabled=true"]
SQS = ["config.sqs-port=9324"]
TLS = ["tls.secretName=server"]
MUTUAL_TLS = [
    *TLS,
    "tls.clientSecretName=client",
    "peerTls.secretName=peer",
    "config.tls.client-ca=/etc/goqueue/tls/ca.crt",
    "config.tls.client-certificates=required",
    "config.metrics-tls.certificate=shared",
]


def create_secrets(directory: str = "pki") -> Secrets:
    folder = TMP / directory
    hosts = [f"--host={host}" for host in (SERVICE, *ADDRESSES)]
    subprocess.run([f"{BIN}/goqueue", "cert", "create", f"--out={folder}", "--client=hook", *hosts], check=True, capture_output=True)

    def secret(name: str, authority: str) -> dict[str, bytes]:
        files = {"tls.crt": f"{name}.pem", "tls.key": f"{name}.key", "ca.crt": authority}
        return {key: (folder / file).read_bytes() for key, file in files.items()}

    return {"server": secret("server", "ca.pem"), "client": secret("hook", "ca.pem"), "peer": secret("node", "nodes-ca.pem")}


@contextlib.contextmanager
def install(manifests: list[Manifest], secrets: Secrets, initialize: Callable[[Pod], None] = lambda _: None) -> Iterator[list[Pod]]:
    addresses = ADDRESSES[: of_kind(manifests, "StatefulSet")[0]["spec"]["replicas"]]
    root, name_server = Path(tempfile.mkdtemp(dir=TMP)), start_name_server(addresses)
    pods = [Pod(manifests, secrets, index, address, name_server, root) for index, address in enumerate(addresses)]
    try:
        for pod in pods:
            initialize(pod)
            pod.start()
        for pod, probe in itertools.product(pods, ("startupProbe", "readinessProbe", "livenessProbe")):
            wait_for(f"the {probe} of {pod.name} succeeds", functools.partial(pod.probe, probe))
        yield pods
    finally:
        for pod in pods:
            pod.kill()


def succeed(pod: Pod, command: list[str]) -> str:
    result = pod.run(command)
    assert result.returncode == 0, f"{command} exited with {result.returncode}: {result.stderr}"
    return result.stdout


def pre_stop(pod: Pod) -> list[str]:
    return list(pod.container["lifecycle"]["preStop"]["exec"]["command"])


def scrape(pod: Pod, manifests: list[Manifest], secrets: Secrets) -> None:
    """Sends the request that Prometheus builds from the ServiceMonitor."""
    (endpoint,) = of_kind(manifests, "ServiceMonitor")[0]["spec"]["endpoints"]

    def file(selector: Manifest) -> Path:
        path = pod.root / f"{selector['name']}-{selector['key']}"
        path.write_bytes(secrets[selector["name"]][selector["key"]])
        return path

    tls, settings, headers = None, endpoint.get("tlsConfig", {}), {}
    if endpoint.get("scheme") == "https":
        tls = ssl.create_default_context(cafile=file(settings["ca"]["secret"]))
        if "cert" in settings:
            tls.load_cert_chain(file(settings["cert"]["secret"]), file(settings["keySecret"]))
    if "authorization" in endpoint:
        headers["Authorization"] = f"Bearer {file(endpoint['authorization']['credentials']).read_text().strip()}"
    status, body = pod.get(endpoint["port"], "/metrics", tls, headers, settings.get("serverName", ""))
    assert status == 200 and "goqueue_" in body, f"the scrape returned {status}: {body[:300]}"


def check_manifests() -> None:
    three, five = (of_kind(render(*AUTH, f"replicas={count}"), "StatefulSet")[0]["spec"]["template"] for count in (3, 5))
    assert three == five, "changing replicas changes the pod template, which restarts every pod"
    assert three != of_kind(render(*AUTH, "config.log-level=debug"), "StatefulSet")[0]["spec"]["template"], "config restarts no pod"

    for values, has_h2c in (([], True), (TLS, False), ([*TLS, "config.grpc-tls.certificate=none"], True)):
        assert ("h2c" in json.dumps(render(*values))) == has_h2c, f"wrong appProtocol with {values}"

    for release in ("1shop", "2024", "3-goqueue", "a.b"):
        for service in of_kind(render(release=release), "Service"):
            assert re.fullmatch("[a-z][-a-z0-9]*[a-z0-9]", service["metadata"]["name"]), service["metadata"]["name"]

    external = render(*AUTH, "config.kafka-port=9092", "external.domain=mq.example")
    services = of_kind(external, "Service")
    assert [sum(port["targetPort"] == "kafka" for port in service["spec"]["ports"]) for service in services] == [1] * 5
    rules = of_kind(external, "NetworkPolicy")[0]["spec"]["ingress"]
    assert {"port": "kafka"} in rules[0]["ports"], "the NetworkPolicy blocks Kafka clients"
    assert [{"port": "peer"} in rule["ports"] for rule in rules if "from" not in rule] == [False, False], "the peer port is exposed"
    variables = of_kind(external, "StatefulSet")[0]["spec"]["template"]["spec"]["containers"][0]["env"]
    assert {"name": "GOQUEUE_ADVERTISE_KAFKA", "value": "$(GOQUEUE_NODE_ID).mq.example"} in variables

    for has_monitor, selector in (("true", f'{{namespace="{NAMESPACE}", service="shop-goqueue-nodes"}}'), ("false", "")):
        (alerts,) = of_kind(render("metrics.rules=true", f"metrics.serviceMonitor={has_monitor}"), "PrometheusRule")
        (absent,) = (rule["expr"] for rule in alerts["spec"]["groups"][0]["rules"] if rule["alert"] == "GoQueueAbsent")
        assert f"absent(goqueue_build_info{selector})" in absent, absent

    unsafe = {
        "auth.enabled": ["external.domain=mq.example"],
        "metrics.keySecretName": [*AUTH, "metrics.serviceMonitor=true", "config.auth.open-metrics=false"],
    }
    for missing, values in unsafe.items():
        try:
            render(*values)
        except ValueError as failure:
            assert missing in str(failure), failure
        else:
            raise AssertionError(f"the chart renders with {values}")


def pod_spec(manifests: list[Manifest]) -> Manifest:
    return dict(of_kind(manifests, "StatefulSet")[0]["spec"]["template"]["spec"])


def check_pod_values() -> None:
    volume = ["extraVolumes[0].name=scratch", "extraVolumeMounts[0].name=scratch", "extraVolumeMounts[0].mountPath=/tmp"]
    contexts = ["podSecurityContext.runAsUser=1000680000", "securityContext.readOnlyRootFilesystem=false", "platformAssignsUser=true"]
    spec = pod_spec(render(*volume, *contexts, "priorityClassName=high", "affinity.a=b", "topologySpreadConstraints[0].maxSkew=2"))
    (container,) = spec["containers"]
    assert (spec["priorityClassName"], spec["affinity"], spec["topologySpreadConstraints"]) == ("high", {"a": "b"}, [{"maxSkew": 2}])
    assert [mount["name"] for mount in container["volumeMounts"] if mount["mountPath"] == "/tmp"] == [spec["volumes"][-1]["name"]]
    assert [spec["securityContext"].get(key) for key in ("runAsUser", "fsGroup", "runAsNonRoot")] == [1000680000, None, True]
    assert container["securityContext"]["readOnlyRootFilesystem"] is False
    for rack in ("rack=a", "rack=none", "config.rack=a"):
        assert "GOQUEUE_RACK" not in json.dumps(render(rack, "zones.nodeLookup=true")), f"the zone overrides {rack}"
    reused = [f"{key}=null" for key in ("enabled", "zones", "maintenance", "podSecurityContext", "securityContext", "extraVolumeMounts")]
    assert render(*reused) == render(), "helm upgrade --reuse-values changes the defaults"


def check_external_kafka() -> None:
    manifests = render(*AUTH, "config.kafka-port=9092", "config.kafka-external-port=9094", "external.domain=mq.example")
    advertised = [one["name"] for one in pod_spec(manifests)["containers"][0]["env"] if "ADVERTISE_KAFKA" in one["name"]]
    assert advertised == ["GOQUEUE_ADVERTISE_KAFKA_EXTERNAL"], advertised
    balancers = [one["spec"] for one in of_kind(manifests, "Service") if one["spec"].get("type") == "LoadBalancer"]
    assert [one["ports"][-1] for one in balancers] == [{"name": "kafka", "port": 9094, "targetPort": "kafka-external"}] * 3
    assert of_kind(manifests, "NetworkPolicy")[0]["spec"]["ingress"][-1] == {"ports": [{"port": "grpc"}, {"port": "kafka-external"}]}


def check_packaged_subchart() -> None:
    parent = TMP / "parent"
    subprocess.run([f"{os.environ['GOQUEUE_ROOT']}/deploy/package/chart", "registry.example/goqueue", parent / "charts"], check=True)
    dependency = {"name": "goqueue", "version": ">=0.0.0-0", "alias": "jobQueue", "condition": "jobQueue.enabled"}
    (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": [dependency]}))
    manifests = render("jobQueue.enabled=true", "global.team=shop", chart=str(parent))
    assert pod_spec(manifests)["containers"][0]["image"].startswith("registry.example/goqueue:")
    assert of_kind(manifests, "StatefulSet")[0]["metadata"]["name"] == "shop-jobqueue"
    assert render("jobQueue.enabled=false", chart=str(parent)) == []


def check_sqs_manifests() -> None:
    assert "sqs" not in json.dumps(render(*AUTH, "external.domain=mq.example")), "SQS is on by default"

    external = render(*AUTH, *SQS, "external.domain=mq.example")
    exposing = [one["metadata"]["name"] for one in of_kind(external, "Service") if "sqs" in json.dumps(one["spec"]["ports"])]
    assert sorted(exposing) == ["shop-goqueue", "shop-goqueue-nodes", "shop-goqueue-sqs-external"], exposing
    rules = of_kind(external, "NetworkPolicy")[0]["spec"]["ingress"]
    assert {"port": "sqs"} in rules[0]["ports"] and {"port": "sqs"} in rules[-1]["ports"], "the NetworkPolicy blocks SQS clients"

    for values, mounted in (([], None), ([*AUTH, "sqs.secretName=own"], "own"), ([*AUTH, "config.sqs.secret-file=/own"], None)):
        manifests = render(*SQS, *values)
        volumes = of_kind(manifests, "StatefulSet")[0]["spec"]["template"]["spec"]["volumes"]
        assert next((volume["secret"]["secretName"] for volume in volumes if volume["name"] == "sqs"), None) == mounted, values
        assert not any("sqs-secret" in secret["data"] for secret in of_kind(manifests, "Secret")), f"a secret is generated with {values}"


def list_queues(pod: Pod, credentials: str, host: str = SERVICE) -> int:
    """Returns the HTTP status of a signed SQS request. The credentials are ACCESS_KEY_ID:SECRET."""
    headers = [f"Host: {host}", "Content-Type: application/x-amz-json-1.0", "X-Amz-Target: AmazonSQS.ListQueues"]
    command = ["curl", "-s", "-o", os.devnull, "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:sqs", "-u", credentials, "-d", "{}"]
    return int(succeed(pod, [*command, *(f"-H{header}" for header in headers), f"http://{pod.address}:{pod.ports['sqs']}/"]))


def check_single_node(values: list[str], secrets: Secrets) -> None:
    manifests = render("replicas=1", "metrics.serviceMonitor=true", *values)
    with install(manifests, secrets) as (pod,):
        succeed(pod, pre_stop(pod))
        scrape(pod, manifests, secrets)
        assert "is not an option" not in pod.log(), pod.log()
        if not values:
            for host in ("shop-goqueue:8080", SERVICE, f"{SERVICE}.cluster.local", f"{pod.dns_name}.cluster.local", "other.example"):
                status, _ = pod.get("http", "/v1/topics", None, {"Host": host})
                assert status == (421 if host == "other.example" else 200), f"Host {host}: {status}"


def kafka_brokers(pod: Pod) -> set[tuple[str, int]]:
    """The advertised addresses in the response to a Metadata request of version 1 for no topics."""
    request = struct.pack(">hhihi", 3, 1, 1, 0, 0)
    with socket.create_connection((pod.address, pod.ports["kafka"]), timeout=30) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        _, _, count = struct.unpack(">iii", stream.read(12))
        brokers = set()
        for _ in range(count):
            _, length = struct.unpack(">ih", stream.read(6))
            host = stream.read(length).decode()
            port, rack_length = struct.unpack(">ih", stream.read(6))
            stream.read(max(rack_length, 0))
            brokers.add((host, port))
        return brokers


def check_other_ports() -> None:
    ports = ["config.kafka-port=9192", "config.sqs-port=9424", "config.grpc-port=9100", "config.http-port=8180"]
    with install(render("replicas=1", *ports), {}) as (pod,):
        succeed(pod, pre_stop(pod))
        assert kafka_brokers(pod) == {(pod.address, 9192)}
        assert list_queues(pod, "dummy:dummy") == 200


def check_cluster() -> None:
    """Three nodes share the generated SQS secret, and require a key for the metrics."""
    manifests = render(*AUTH, *SQS, "metrics.serviceMonitor=true", "metrics.keySecretName=scraper")
    with install(manifests, {}) as (first, _, last):
        assert "label-2" in succeed(first, [CLI, "cluster", "brokers"]), "the pods' zones are not their racks"
        succeed(first, [CLI, "topic", "create", "orders", "--partitions", "3"])
        succeed(first, [CLI, "key", "create", "prometheus", "--role", "admin", "--write", str(TMP / "scraper.key")])
        scrape(first, manifests, {"scraper": {"key": (TMP / "scraper.key").read_bytes()}})
        assert first.get("metrics", "/metrics", None, {})[0] == 401
        printed = succeed(first, [CLI, "key", "create", "worker", "--role", "consumer", "--aws"])
        aws = dict(line.split("=", 1) for line in printed.splitlines())
        key = aws["AWS_ACCESS_KEY_ID"]
        wait_for("another node accepts the AWS secret", lambda: list_queues(last, f"{key}:{aws['AWS_SECRET_ACCESS_KEY']}") == 200)
        assert list_queues(last, f"{key}:wrong") == 403
        assert "warnings" not in json.loads(first.get("http", "/health", None, {})[1])


def main() -> None:
    check_manifests()
    check_pod_values()
    check_external_kafka()
    check_packaged_subchart()
    check_sqs_manifests()
    secrets = create_secrets()
    for tls, auth in itertools.product(([], TLS, MUTUAL_TLS), ([], AUTH)):
        print("one node with", tls + auth or "the defaults", flush=True)
        check_single_node(tls + auth, secrets)
    check_other_ports()
    check_cluster()


if __name__ == "__main__":
    main()
