#!/usr/bin/env python3
"""usage: check.py BIN_DIR [single] [cluster] [store] [backup]

Opens copies of what format level 3 stored, and checks the facts in expected.json.gz over REST and SQS:
  single   one node and its store, killed while the newest writes were only in the shared journal
  cluster  three nodes and their store, killed in the same way
  store    the pinned backup in the single node's store, restored in place into an empty node
  backup   a backup in another directory, restored into an empty node with a new store
The facts of one chain run in order. Facts about state that expires have "until" or "from", and the clock selects them."""

import concurrent.futures
import gzip
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.error
import urllib.request

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from testkit import free_ports, sqs_headers

HERE = os.path.dirname(os.path.abspath(__file__))
ARCHIVES = {"single": "single", "cluster": "cluster", "store": "single", "backup": "backup"}
FLAGS = ["auth.enabled=true", "peer-auth.secret-file=cluster.secret", "sqs.secret-file=sqs.secret"]
SERVER_ENV = {"AWS_EC2_METADATA_DISABLED": "true"}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def send(method, port, path, body=None, headers={}):
    """Returns the status and the answer. Repeats a request with credentials that the server refuses for the moment."""
    end = time.monotonic() + 60
    while True:
        try:
            with OPENER.open(urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, headers, method=method), timeout=240) as a:
                status, raw = a.status, a.read()
        except urllib.error.HTTPError as e:
            status, raw = e.code, e.read()
        except OSError as e:
            return 0, str(e)
        if not headers or status not in (429, 503) or time.monotonic() > end:
            break
        time.sleep(0.3)
    try:
        return status, json.loads(raw)
    except ValueError:
        return status, raw.decode(errors="replace")


class Servers:
    """The nodes whose data directories are root/NAME."""

    def __init__(self, bin_dir, root, names, keys, flags=()):
        self.bin, self.root, self.names, self.keys, self.flags, self.procs = os.path.abspath(bin_dir), root, names, keys, list(flags), []
        self.flags += [f"tiering.url=file://{root}/store", f"backup.locations=file://{root}/backups"]
        self.key_file = os.path.join(root, "admin.key")
        for name, text in (("cluster.secret", os.urandom(24).hex()), ("sqs.secret", keys["sqs.secret"]), ("admin.key", keys.get("admin"))):
            if text:
                with open(os.open(os.path.join(root, name), os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
                    f.write(text + "\n")

    def start(self):
        ports = free_ports(5 * len(self.names))
        self.ports = [ports[5 * i : 5 * i + 5] for i in range(len(self.names))]
        for name, (h, g, m, p, k) in zip(self.names, self.ports):
            cmd = [
                os.path.join(self.bin, "goqueue-server"),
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
            for f in FLAGS + ["auth.admin-key-file=admin.key"] + self.flags:
                cmd += ["--set", f]
            with open(os.path.join(self.root, name + ".log"), "ab") as log:
                self.procs.append(
                    subprocess.Popen([str(c) for c in cmd], cwd=self.root, stdout=log, stderr=log, env={**os.environ, **SERVER_ENV})
                )
            while not os.path.exists(self.key_file) and self.procs[-1].poll() is None:
                time.sleep(0.2)  # the first node makes it
        end = time.monotonic() + 300
        for i, name in enumerate(self.names):
            while send("GET", self.ports[i][0], "/ready")[0] != 200:
                ended = [n for n, p in zip(self.names, self.procs) if p.poll() is not None]
                if ended or time.monotonic() > end:
                    raise RuntimeError(
                        "the server did not start: " + open(os.path.join(self.root, (ended + [name])[0] + ".log")).read()[-600:]
                    )
                time.sleep(0.2)
        self.keys["admin"] = open(self.key_file).read().strip()
        return self

    def stop(self, sig=signal.SIGKILL):
        for p in self.procs:
            if p.poll() is None:
                p.send_signal(sig)
        codes, self.procs = [p.wait() for p in self.procs], []
        return codes

    def call(self, method, path, body=None, user=None):
        """A REST request, or with the method "SQS" the signed operation that path names."""
        data = None if body is None else json.dumps(body).encode()
        if method != "SQS":
            return send(
                method,
                self.ports[0][0],
                path,
                data,
                {"content-type": "application/json", "authorization": "Bearer " + self.keys[user or "admin"]},
            )
        port = self.ports[-1][4]
        return send("POST", port, "/", data, sqs_headers(port, path, data, *self.keys["aws:" + (user or "app")]))

    def ok(self, method, path, body=None, user=None):
        status, answer = self.call(method, path, body, user)
        if status // 100 != 2 or status == 207:
            raise RuntimeError(f"{method} {path}: {status} {str(answer)[:400]}")
        return answer

    def finish(self, path, body):
        """Runs a backup, a verification or a restore to its end."""
        answer = self.ok("POST", path, body)
        while not answer["finished"]:
            answer = self.ok("POST", path, {**body, "jobId": answer["jobId"]})
        return answer


def collect(take, n):
    """Calls take until it has returned n items and then nothing, too many items, or nothing 20 times."""
    got, empty = [], 0
    while True:
        more = take()
        got += more
        empty += not more
        if (not more and len(got) == n) or len(got) > n or empty == 20:
            return got


def observe(s, fact):
    """What the server says now about a fact."""
    kind, user = fact["kind"], fact.get("user")
    if kind == "call":
        return dict(zip(("status", "answer"), s.call(fact["method"], fact["path"], fact["body"], user)))
    if kind == "finish":
        return s.finish(fact["path"], fact["body"])
    if kind == "backup":
        return next((b for b in s.ok("GET", "/v1/backups")["backups"] if b["id"] == fact["id"]), None)
    if kind == "drain":  # what a group still gets, as VALUE#ATTEMPT; "then" settles each message

        def take():
            path = f"/v1/groups/{fact['group']}/"
            ms = s.ok("POST", path + "poll", {"topic": fact["topic"], "max": 100, "waitMs": 1000, "visibilityMs": 600000})["messages"]
            if ms:
                s.ok("POST", path + fact.get("then", "ack"), {"receipts": [m["receipt"] for m in ms]})
            return [f"{m['value']}#{m['attempt']}" for m in ms]

        return sorted(collect(take, len(fact["want"])))
    if (
        kind == "receive"
    ):  # what an SQS queue still delivers: by body, or in the order of each FIFO message group. "fail" returns the messages instead of deleting them

        def take():
            q = {"QueueUrl": fact["queue"]}
            ms = s.ok(
                "SQS",
                "ReceiveMessage",
                dict(
                    q,
                    MaxNumberOfMessages=10,
                    WaitTimeSeconds=1,
                    VisibilityTimeout=600,
                    MessageSystemAttributeNames=["All"],
                    MessageAttributeNames=["All"],
                ),
                user,
            ).get("Messages", [])
            for m in ms:
                one = dict(q, ReceiptHandle=m.pop("ReceiptHandle"))
                s.ok("SQS", "ChangeMessageVisibility", dict(one, VisibilityTimeout=0), user) if fact.get("fail") else s.ok(
                    "SQS", "DeleteMessage", one, user
                )
            return ms

        return sorted(
            collect(take, len(fact["want"])),
            key=lambda m: m["Attributes"]["MessageGroupId"] if fact["queue"].endswith(".fifo") else m["Body"],
        )
    raise ValueError(kind)


def differs(want, got, at=""):
    if at.endswith("Policy") and got:
        want, got = json.loads(want), json.loads(got)  # the spacing of an SQS policy may change
    if isinstance(want, dict) and isinstance(got, dict):
        return next(filter(None, (differs(v, got.get(k), f"{at}.{k}") for k, v in want.items())), None)
    if isinstance(want, list) and isinstance(got, list) and len(want) == len(got):
        return next(filter(None, (differs(w, g, f"{at}[{i}]") for i, (w, g) in enumerate(zip(want, got)))), None)
    return None if want == got else f"{at or 'answer'}: expected {json.dumps(want)[:240]}, found {json.dumps(got)[:240]}"


def corrected(fact):
    """0.2.0 omitted the dead letter from the lookup of a dead job. The lookup now agrees with the list."""
    if fact["name"] in ("the job rejected", "the job by hand") and fact["want"].get("answer") == {"state": "dead", "deadLetter": None}:
        return fact["want"] | {"answer": {"state": "dead", "deadLetter": {"topic": f"{fact['chain']}.dlq", "partition": 0}}}
    return fact["want"]


def judge(s, fact):
    end = time.monotonic() + fact.get("within", 0)
    while True:
        try:
            wrong = differs(corrected(fact), observe(s, fact))
        except (RuntimeError, KeyError, TypeError, OSError) as e:
            wrong = repr(e)[:400]
        if not wrong or time.monotonic() >= end:
            return wrong
        time.sleep(0.5)


def open_part(bin_dir, part, root, keys):
    with tarfile.open(os.path.join(HERE, f"{ARCHIVES[part]}.tar.gz")) as t:
        t.extractall(root, **({"filter": "tar"} if hasattr(tarfile, "tar_filter") else {}))
    if part == "store":
        shutil.rmtree(root + "/node-1")
    return Servers(bin_dir, root, {"single": ["node-1"], "cluster": ["n1", "n2", "n3"]}.get(part, ["new-7"]), keys)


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
            for f in (f for f in facts if f["chain"] == chain):
                wrong = judge(s, f)
                (bad if wrong else good).append(f)
                if wrong:
                    print(f"WRONG {part}: {chain}: {f['name']}: {wrong}\n", end="", flush=True)

        try:
            s = open_part(words[0], part, root, e["keys"])
            s.start()
            if part == "store":
                s.finish("/v1/cluster/restore", {"url": f"file://{root}/store", "backupId": e["pinned"], "takeOver": True})
            if part == "backup":
                s.finish("/v1/cluster/restore", {"url": f"file://{root}/backups/one"})
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(run, dict.fromkeys(f["chain"] for f in facts)))
        except RuntimeError as x:
            print(f"WRONG {part}: {x}")
        finally:
            if s:
                s.stop()
            shutil.rmtree(root)
        print(f"{part}: {len(good)} of {len(facts)} right", flush=True)
        right += len(good)
        total += len(facts)
    print(f"{right} of {total}")
    return 0 if total and right == total else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
