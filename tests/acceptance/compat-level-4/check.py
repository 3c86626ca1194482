#!/usr/bin/env python3
"""usage: check.py BIN_DIR [PART]...

Opens copies of what format level 4 stored, and checks the facts in expected.json.gz over REST and SQS:
  single    one node and its store, killed while the newest writes were only in the shared journal
  cluster   three nodes and their store, killed in the same way
  store     a pinned backup, restored in place into an empty node
  switch    a frozen node and its standby, both killed; the standby is promoted
  resume    the freeze is undone, and the standby is promoted after another freeze
  forced    the primary and its store are lost, and the standby is promoted by force
  promoted  the same pair after a switch
A standby stores the URL of its source, so the stores are named through /proc/self/cwd."""

import concurrent.futures
import gzip
import hashlib
import importlib.util
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time

sys.dont_write_bytecode = True
HERE, URL = os.path.dirname(os.path.abspath(__file__)), "file:///proc/self/cwd/"
ARCHIVES = {
    "single": "data",
    "cluster": "cluster",
    "store": "data",
    "switch": "standby",
    "resume": "standby",
    "forced": "standby",
    "promoted": "promoted",
}


def load(path):
    spec = importlib.util.spec_from_file_location("earlier", os.path.join(HERE, path))
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


B = load("../compat-level-3/check.py")


class Servers(B.Servers):
    """The node "west" owns root/west-store, and any other cluster root/store."""

    primary = None  # the cluster that this one follows, or has followed

    def __init__(self, bin_dir, root, names, keys, flags=()):
        super().__init__(bin_dir, root, names, keys)
        own, other = ("west-store", "store") if names == ["west"] else ("store", "west-store")
        self.flags = [*B.FLAGS, "auth.admin-key-file=admin.key", f"tiering.url={URL}{own}", f"backup.locations={URL}{other}", *flags]

    def start(self, active=True, **env):
        """A cluster that is not active only has to report its role. It need not call itself ready."""
        self.ports, end = [B.free_ports(5) for _ in self.names], time.monotonic() + 300

        def until(test):
            while not test():
                ended = [n for n, p in zip(self.names, self.procs) if p.poll() is not None]
                if ended or time.monotonic() > end:
                    raise RuntimeError("the server did not start: " + open(f"{self.root}/{(ended + self.names)[0]}.log").read()[-600:])
                time.sleep(0.2)

        for name, (h, g, m, p, k) in zip(self.names, self.ports):
            cmd = [
                self.bin + "/goqueue-server",
                "--node-id",
                name,
                "--data",
                name,
                "--http-port",
                h,
                "--grpc-port",
                g,
                "--metrics-port",
                m,
                "--peer-port",
                p,
                "--sqs-port",
                k,
            ]
            if len(self.names) > 1:
                cmd += ["--cluster-id", "compat", "--peers", ",".join(f"{n}=127.0.0.1:{q[3]}" for n, q in zip(self.names, self.ports))]
            for f in self.flags:
                cmd += ["--set", f]
            with open(f"{self.root}/{name}.log", "ab") as log:
                self.procs.append(
                    subprocess.Popen(
                        [str(c) for c in cmd], cwd=self.root, stdout=log, stderr=log, env={**os.environ, **B.SERVER_ENV, **env}
                    )
                )
            until(lambda: os.path.exists(self.key_file))  # the first node makes it
        until(
            lambda: (
                all(B.send("GET", p[0], "/ready")[0] == 200 for p in self.ports)
                if active
                else self.call("GET", "/v1/backups/status")[0] == 200
            )
        )
        self.keys["admin"] = open(self.key_file).read().strip()
        return self

    def publish(self, topic, body, token=None):
        headers = {
            "content-type": "application/json",
            "authorization": "Bearer " + self.keys["admin"],
            **({"idempotency-key": token} if token else {}),
        }
        status, answer = B.send("POST", self.ports[0][0], f"/v1/topics/{topic}/publish", json.dumps(body).encode(), headers)
        if status // 100 != 2:
            raise RuntimeError(f"publishing to {topic}: {status} {str(answer)[:400]}")
        return {"duplicate": False, **answer}


def observe(s, fact, earlier=B.observe):
    """What the server says now about a fact."""
    kind, s = fact["kind"], s.primary if fact.get("on") == "primary" else s
    if kind == "publish":
        return s.publish(fact["topic"], fact["body"], fact.get("token"))
    if kind == "refused":  # one request, without the usual retries
        request = B.urllib.request.Request(
            f"http://127.0.0.1:{s.ports[0][0]}{fact['path']}",
            json.dumps(fact["body"]).encode(),
            {"content-type": "application/json", "authorization": "Bearer " + s.keys["admin"]},
        )
        try:
            return B.OPENER.open(request, timeout=120).status
        except B.urllib.error.HTTPError as e:
            return json.load(e)["code"]
    if kind == "attribute":
        return s.ok("SQS", "GetQueueAttributes", {"QueueUrl": fact["queue"], "AttributeNames": ["All"]})["Attributes"][
            fact["attribute"]
        ]  # with its spacing
    if kind == "results":  # how many jobs are listed as finished, and a hash of their offsets and results
        rows, token = [], ""
        while token is not None:
            page = s.ok(
                "GET",
                f"/v1/groups/{fact['group']}/jobs?state=finished&pageSize=200"
                + (token and "&pageToken=" + B.urllib.request.quote(token, safe="")),
            )
            rows += [[j["offset"], j.get("result")] for j in page["jobs"]]
            token = page.get("nextPageToken") or None
        return digest(rows)
    return earlier(s, fact)


B.observe = observe


def digest(rows):
    return {"count": len(rows), "sha256": hashlib.sha256(json.dumps(sorted(rows)).encode()).hexdigest()}


def open_part(bin_dir, part, root, keys):
    with tarfile.open(os.path.join(HERE, f"{ARCHIVES[part]}.tar.xz")) as t:
        t.extractall(root, **({"filter": "tar"} if hasattr(tarfile, "tar_filter") else {}))
    for lost in {"store": ["node-1"], "forced": ["node-1", "store"]}.get(part, []):
        shutil.rmtree(f"{root}/{lost}")
    s = Servers(bin_dir, root, {"single": ["node-1"], "cluster": ["n1", "n2", "n3"], "store": ["new-7"]}.get(part, ["west"]), keys)
    if part in ("switch", "resume", "promoted"):
        s.primary = Servers(bin_dir, root, ["node-1"], keys)
    return s


def main(words):
    if not words or any(w not in ARCHIVES for w in words[1:]):
        sys.exit(__doc__)
    expected, right, total = json.load(gzip.open(os.path.join(HERE, "expected.json.gz"))), 0, 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for part in words[1:] or ARCHIVES:
        e, root, s, good, bad = expected["cluster" if part == "cluster" else "single"], tempfile.mkdtemp(prefix="gq-compat-"), None, [], []
        facts = [
            dict(f)
            for f in e["facts"]
            if part in f.get("parts", ARCHIVES) and f.get("from", 0) <= time.time() * 1000 < f.get("until", 1 << 62)
        ]

        def run(chain):
            for f in (f for f in facts if f["chain"] == chain and not (bad and bad[0]["chain"] == "roles")):
                wrong = B.judge(s, f)
                (bad if wrong else good).append(f)
                if wrong:
                    print(f"WRONG {part}: {chain}: {f['name']}: {wrong}\n", end="", flush=True)

        try:
            s = open_part(words[0], part, root, e["keys"])
            s.start(active=ARCHIVES[part] != "standby")
            if s.primary:
                s.primary.start(active=False)
            run("roles")
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(run, dict.fromkeys(f["chain"] for f in facts if f["chain"] != "roles")))
        except RuntimeError as x:
            print(f"WRONG {part}: {x}")
        finally:
            for one in filter(None, (s, s and s.primary)):
                one.stop()
            shutil.rmtree(root)
        print(f"{part}: {len(good)} of {len(facts)} right", flush=True)
        right += len(good)
        total += len(facts)
    print(f"{right} of {total}")
    return 0 if total and right == total else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
