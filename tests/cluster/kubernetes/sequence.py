"""The changes to a running release, in order, and the check of the ledger. usage: sequence.py CONTEXT WORK"""

import collections
import json
import secrets
import sys
import time
from pathlib import Path

from release import NAMESPACE, Release, run, until

CHART = Path(__file__).resolve().parents[3] / "deploy/helm/goqueue"
SERVICE = f"goqueue.{NAMESPACE}.svc"
# The source address of the kubelet's probes, in the test's own cluster and in kind.
KUBELET = "10.244.0.1"
VALUES = {
    "replicas": 1,
    "image": {"repository": "localhost/goqueue", "tag": "1"},
    "resources": {"cpu": "100m"},
    "tls": {"secretName": "goqueue-tls"},
    "adminKey": {"secretName": "goqueue-admin"},
    "config": {"kafka-port": 9092, "auth": {"enabled": True}},
}


def issue_certificate(release, work):
    """The Secret has no ca.crt, like one from an ACME issuer."""
    pki = work / "pki"
    run("goqueue", "cert", "create", "--out", pki, "--overwrite", "--host", SERVICE, "--host", f"*.goqueue-nodes.{NAMESPACE}.svc")
    release.set_secret("goqueue-tls", {"tls.crt": pki / "server.pem", "tls.key": pki / "server.key"})


def start_traffic(release, work):
    (work / "traffic.key").write_text(release.goqueue("key", "create", "traffic", "--role", "admin"))
    release.set_secret("traffic", {"key": work / "traffic.key", "ca.pem": work / "pki/ca.pem"})
    container = {
        "name": "traffic",
        "image": "localhost/traffic:1",
        "env": [{"name": "SERVICE", "value": SERVICE}],
        "volumeMounts": [{"name": "secrets", "mountPath": "/secrets"}],
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
    spec = {
        "restartPolicy": "Never",
        "enableServiceLinks": False,
        "containers": [container],
        "volumes": [{"name": "secrets", "secret": {"secretName": "traffic"}}],
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "traffic"}, "spec": spec}
    release.kubectl("create", "--filename", "-", stdin=json.dumps(pod))
    release.kubectl("wait", "pod/traffic", "--for", "condition=Ready", "--timeout", "3m")


def ledger(release):
    events = collections.defaultdict(set)
    for line in release.kubectl("logs", "traffic").splitlines():
        event, _, value = line.partition(" ")
        events[event].add(value)
    return events


def await_traffic(release):
    known = ledger(release)["acknowledged"]

    def has_progressed():
        assert release.get("pod/traffic")["status"]["phase"] == "Running", release.kubectl("logs", "traffic", "--tail", "30")
        events = ledger(release)
        return {value.split("-")[0] for value in (events["acknowledged"] - known) & events["processed"]} == {"rest", "grpc", "kafka"}

    until("the worker gets new messages from every publisher", has_progressed)


def scale(release, replicas):
    before = release.pod_ids()
    release.upgrade(f"replicas={replicas}")
    release.await_rollout()
    assert len(before & release.pod_ids()) == min(len(before), replicas), "changing replicas restarted a pod"


def install_one_node(release, work):
    issue_certificate(release, work)
    (work / "admin.key").write_text(f"gqk_{secrets.token_hex(6)}_{secrets.token_urlsafe(32)}")
    release.set_secret("goqueue-admin", {"admin.key": work / "admin.key"})
    release.helm("install", "goqueue", release.chart, "--values", "-", stdin=json.dumps(VALUES))
    release.await_rollout()
    release.goqueue("topic", "create", "orders")
    release.goqueue("topic", "create", "scratch", "--replication-factor", "1")
    start_traffic(release, work)


def grow_to_three_nodes(release, _):
    scale(release, 3)
    for node in ("goqueue-1", "goqueue-2"):
        added = release.goqueue("cluster", "add", node, "--wait", check=False)
    assert "scratch" in added, f"cluster add does not name the topic with a single copy: {added}"
    assert "scratch" in release.goqueue("cluster", "health", check=False)
    release.goqueue("topic", "delete", "scratch")
    release.await_copies(3)


def run_helm_test(release, _):
    release.helm("test", "goqueue")


def roll_to_proxy_protocol(release, _):
    before = release.pod_ids()
    with release.stays_available():
        release.upgrade(f'config.proxy={{"protocol": "http", "trusted": "{KUBELET}"}}')
        release.await_rollout()
    assert not before & release.pod_ids(), "a pod kept the old configuration"
    assert not any(map(release.restarts, release.pods())), "a probe failed"


def evict(release, _):
    def is_evicted(pod):
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        path = f"/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction"
        return "Success" in release.kubectl("create", "--raw", path, "--filename", "-", stdin=eviction, check=False)

    with release.stays_available():
        assert is_evicted("goqueue-1")
        assert not is_evicted("goqueue-2"), "two pods were evicted together"
        release.await_rollout()


def replace_first_claim(release, _):
    release.await_copies(3)
    release.kubectl("delete", "pvc", "data-goqueue-0", "--wait=false")
    release.kubectl("delete", "pod", "goqueue-0")
    release.await_rollout()
    release.await_copies(3)


def delete_all_pods(release, _):
    release.kubectl("delete", "pods", *release.pods())
    release.await_rollout()


def remove_nodes(release, nodes):
    for node in nodes:
        release.goqueue("cluster", "remove", node)
    release.kubectl("delete", "pvc", *(f"data-{node}" for node in nodes))


def scale_to_five_three_four_three(release, _):
    for extra in (["goqueue-3", "goqueue-4"], ["goqueue-3"]):
        with release.stays_available():
            scale(release, 3 + len(extra))
            for node in extra:
                release.goqueue("cluster", "add", node, "--wait")
            assert set(extra) <= {node for one in release.partitions() for node in one["replicas"]}, "a new node has no replica"
            for node in extra:
                release.goqueue("cluster", "drain", node, "--wait")
            scale(release, 3)
            remove_nodes(release, extra)
        release.await_copies(3)


def apply_unchecked_typo_and_roll_back(release, _):
    with release.stays_available():
        release.upgrade("config.kafka-prot=9093", flags=["--no-hooks"])
        until("the last pod fails", lambda: release.restarts("goqueue-2") > 0)
        assert "kafka-prot" in release.kubectl("logs", "goqueue-2"), "the log does not name the typo"
        release.helm("rollback", "goqueue")
        release.await_rollout()


def restart_during_bad_canary(release, _):
    release.upgrade("config.kafka-prot=9093", "updatePartition=2", flags=["--no-hooks"])
    until("the last pod fails", lambda: release.restarts("goqueue-2") > 0)
    release.kubectl("delete", "pod", "goqueue-0", "--grace-period", "5")
    until("the restarted pod has its old configuration", lambda: release.ready_pods() == {"goqueue-0", "goqueue-1"})
    release.helm("rollback", "goqueue")
    release.await_rollout()


def reject_typo_and_wrong_certificate(release, work):
    run("goqueue", "cert", "create", "--out", work / "other", "--host", "other.example")
    release.set_secret("other-tls", {"tls.crt": work / "other/server.pem", "tls.key": work / "other/server.key"})
    before = release.get("statefulset/goqueue")["spec"]
    for setting, cause in (("config.kafka-prot=9093", "kafka-prot"), ('tls.secretName="other-tls"', "advertised host")):
        assert "pre-upgrade" in release.upgrade(setting, check=False), f"{setting} was not rejected"
        assert cause in release.kubectl("logs", "--selector", "job-name"), f"no log has the cause of {setting}"
        assert release.get("statefulset/goqueue")["spec"] == before


def renew_certificate(release, work):
    issue_certificate(release, work)
    with release.stays_available():
        release.kubectl("rollout", "restart", "statefulset/goqueue")
        release.await_rollout()


def turn_on_peer_tls(release, work):
    pki = work / "pki"
    release.set_secret("goqueue-peer-tls", {"tls.crt": pki / "node.pem", "tls.key": pki / "node.key", "ca.crt": pki / "nodes-ca.pem"})
    setting = 'peerTls.secretName="goqueue-peer-tls"'
    before = release.pod_ids()
    assert "--cascade=foreground" in release.upgrade(setting, check=False), "the change was not rejected"
    assert release.pod_ids() == before and release.get("secret/goqueue-peer-auth")
    release.kubectl("delete", "statefulset", "goqueue", "--cascade=foreground")
    release.upgrade(setting)
    release.await_rollout()


def uninstall_and_reinstall(release, _):
    values = release.helm("get", "values", "goqueue", "--output", "json")
    release.helm("uninstall", "goqueue")
    until("the pods are gone", lambda: not release.pods())
    release.helm("install", "goqueue", release.chart, "--values", "-", stdin=values)
    release.await_rollout()


def shrink_and_grow_again(release, _):
    release.goqueue("topic", "alter", "orders", "--replication-factor", "1")
    release.await_copies(1)
    for stopped in (["goqueue-2"], ["goqueue-2", "goqueue-1"]):
        release.goqueue("cluster", "drain", stopped[-1], "--wait")
        release.upgrade(f"maintenance.pods={json.dumps(stopped)}")
        release.kubectl("delete", "pod", stopped[-1])
        release.goqueue("cluster", "remove", stopped[-1])
    release.upgrade("replicas=1", "maintenance.pods=[]")
    release.await_rollout()
    release.kubectl("delete", "pvc", "data-goqueue-1", "data-goqueue-2")
    await_traffic(release)
    scale(release, 3)
    added = release.goqueue("cluster", "add", "goqueue-2", "--wait", check=False)
    assert "orders" in added and "--replication-factor" in added, f"cluster add does not say what to do: {added}"
    release.goqueue("topic", "alter", "orders", "--replication-factor", "3")
    release.await_copies(3)


def check_ledger(release):
    release.kubectl("exec", "traffic", "--", "/opt/python/bin/python3", "-c", "open('/tmp/stop', 'w')")
    until("the publishers stop", lambda: ledger(release)["stopped"])
    acknowledged = ledger(release)["acknowledged"]
    stored = collections.Counter(release.goqueue("consume", "orders").splitlines())
    assert not (lost := acknowledged - set(stored)), f"{len(lost)} messages are lost: {sorted(lost)[:10]}"
    assert not (twice := [value for value, count in stored.items() if count > 1]), f"{len(twice)} are stored twice: {twice[:10]}"
    until("the worker has processed every message", lambda: acknowledged <= ledger(release)["processed"])
    failed = ledger(release)["failed"]
    print(f"ok    {len(acknowledged)} acknowledged messages are stored once and processed; {len(failed)} publishes failed")


STEPS = [
    install_one_node,
    grow_to_three_nodes,
    run_helm_test,
    roll_to_proxy_protocol,
    evict,
    replace_first_claim,
    delete_all_pods,
    scale_to_five_three_four_three,
    apply_unchecked_typo_and_roll_back,
    restart_during_bad_canary,
    reject_typo_and_wrong_certificate,
    renew_certificate,
    turn_on_peer_tls,
    uninstall_and_reinstall,
    shrink_and_grow_again,
]


def main():
    context, work = sys.argv[1], Path(sys.argv[2])
    run("helm", "package", CHART, "--version", "1.0.0+flux", "--destination", work)
    release = Release(context, work / "goqueue-1.0.0+flux.tgz")
    release.kubectl("create", "namespace", NAMESPACE)
    release.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
    for step in STEPS:
        start = time.monotonic()
        step(release, work)
        await_traffic(release)
        print(f"ok    {step.__name__.replace('_', ' ')} ({time.monotonic() - start:.0f} s)", flush=True)
    check_ledger(release)
    release.kubectl("delete", "namespace", NAMESPACE, "--wait=false")


if __name__ == "__main__":
    main()
