"""Operates one release of the chart with helm and kubectl, in an explicitly named context."""

import contextlib
import json
import subprocess
import time

NAMESPACE = "goqueue-test"


def until(what, condition, seconds=300):
    end = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < end, f"not within {seconds} s: {what}"
        time.sleep(2)
    return found


def run(*command, check=True, stdin=None):
    """Returns the standard output. With check=False, it returns both outputs."""
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    assert not (check and result.returncode), f"{' '.join(map(str, command))} failed: {result.stdout}{result.stderr}"
    return result.stdout if check else result.stdout + result.stderr


class Release:
    def __init__(self, context, chart):
        self.context = context
        self.chart = chart
        self.scope = ["--context", context, "--namespace", NAMESPACE]

    def kubectl(self, *arguments, **options):
        return run("kubectl", *self.scope, *arguments, **options)

    def helm(self, *arguments, **options):
        return run("helm", "--kube-context", self.context, "--namespace", NAMESPACE, *arguments, **options)

    def goqueue(self, *arguments, **options):
        return self.kubectl("exec", "goqueue-0", "--container", "goqueue", "--", "goqueue", *arguments, **options)

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "--output", "json"))

    def upgrade(self, *settings, flags=(), **options):
        values = [f"--set-json={setting}" for setting in settings]
        return self.helm("upgrade", "goqueue", self.chart, "--reuse-values", *values, *flags, **options)

    def set_secret(self, name, files):
        sources = [f"--from-file={key}={path}" for key, path in files.items()]
        secret = self.kubectl("create", "secret", "generic", name, *sources, "--dry-run=client", "--output", "json")
        self.kubectl("apply", "--filename", "-", stdin=secret)

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", "--selector", "app.kubernetes.io/instance=goqueue")["items"]}

    def pod_ids(self):
        return {pod["metadata"]["uid"] for pod in self.pods().values()}

    def ready_pods(self):
        return {
            name
            for name, pod in self.pods().items()
            if "deletionTimestamp" not in pod["metadata"] and any(one["ready"] for one in pod["status"].get("containerStatuses", []))
        }

    def restarts(self, pod):
        return sum(one["restartCount"] for one in self.pods().get(pod, {}).get("status", {}).get("containerStatuses", []))

    def partitions(self):
        return json.loads(self.goqueue("cluster", "partitions", "--output", "json"))

    def await_rollout(self):
        self.kubectl("rollout", "status", "statefulset/goqueue", "--timeout", "8m")
        expected = {f"goqueue-{index}" for index in range(self.get("statefulset/goqueue")["spec"]["replicas"])}
        until("all pods are ready", lambda: self.ready_pods() == expected == set(self.pods()))

    def await_copies(self, count):
        until(f"each partition has {count} in-sync replicas", lambda: {len(one["inSync"]) for one in self.partitions()} == {count})

    @contextlib.contextmanager
    def stays_available(self):
        """Checks that the Service always has an endpoint, and that no preStop hook fails."""
        failed_hooks = ["get", "events", "--field-selector", "reason=FailedPreStopHook", "--output", "name"]
        known = set(self.kubectl(*failed_hooks).split())
        states = '--output=jsonpath={.endpoints[*].conditions.ready}{"\\n"}'
        watch = ["kubectl", *self.scope, "get", "endpointslices", "--selector", "kubernetes.io/service-name=goqueue", "--watch", states]
        with subprocess.Popen(watch, stdout=subprocess.PIPE, text=True) as watcher:
            try:
                yield
            finally:
                watcher.terminate()
            seen = watcher.stdout.read().splitlines()
        assert seen and all("true" in line for line in seen), f"the Service had no endpoint: {seen}"
        assert set(self.kubectl(*failed_hooks).split()) <= known, "a preStop hook failed"
