"""usage: check.py BIN_DIR [single] [cluster] [store] [backup] [snapshot] [--damage WHAT] [--days N] [--keep]

Opens copies of data written at format level 2 with the programs in BIN_DIR, and reads it back over REST and the Kafka protocol:
  single    one node and its file:// store, killed while the newest writes were only in the shared journal
  cluster   three nodes with a cluster secret and their store, killed in the same way
  store     the continuous backup in the single node's store, restored in place into an empty node
  backup    `goqueue backup create URL` of the single node, restored into an empty node with a new store
  snapshot  `goqueue snapshot create --credentials` of the single node, restored into an empty node
expected.json.gz lists the facts. A response may have additional fields. The keys in that file open only these archives.
--damage journal|tiered|partition|metadata|expected corrupts the input, to show that the check can fail.

No topic has a retention, and delayed messages are due in 2099. A lease lasts at most 12 hours, so a fact about the durable lease has
an "until" or a "from" time. --days N shifts the clock of the servers (Debian package faketime).
"""

import base64
import glob
import gzip
import hashlib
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

from kafka_wire import Kafka

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
from testkit import free_ports

HERE = os.path.dirname(os.path.abspath(__file__))
ARCHIVES = {"single": "single", "cluster": "cluster", "store": "single", "backup": "backup", "snapshot": "snapshot"}
FLAGS = [
    "auth.enabled=true",
    "groups.idle-retention=3650d",
    "transactions.idle-retention=3650d",
    "peer-auth.secret-file=cluster.secret",
    "backup.topics=all",
]
SERVER_ENV = {"AWS_EC2_METADATA_DISABLED": "true"}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Servers:
    """The nodes whose data directories are root/NAME."""

    def __init__(self, bin_dir, root, names, admin=None, flags=()):
        self.bin, self.root, self.names, self.admin, self.flags, self.procs = os.path.abspath(bin_dir), root, names, admin, list(flags), []
        self.flags += [f"tiering.url=file://{root}/store", f"backup.locations=file://{root}/backups"]
        with open(os.open(os.path.join(root, "cluster.secret"), os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
            f.write(os.urandom(24).hex() + "\n")
        self.key_file = os.path.join(root, "admin.key")
        if admin:
            with open(os.open(self.key_file, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
                f.write(admin + "\n")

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
                "--kafka-port",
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
            while self.once("GET", "/ready", node=i)[0] != 200:
                if any(p.poll() is not None for p in self.procs) or time.monotonic() > end:
                    raise RuntimeError("the server did not start: " + open(os.path.join(self.root, name + ".log")).read()[-600:])
                time.sleep(0.2)
        self.admin = open(self.key_file).read().strip()
        return self

    def stop(self, sig=signal.SIGKILL):
        for p in self.procs:
            if p.poll() is None:
                p.send_signal(sig)
        codes, self.procs = [p.wait() for p in self.procs], []
        return codes

    def once(self, method, path, body=None, key=None, node=0):
        headers = {"content-type": "application/json"}
        if key != "" and (key or self.admin):
            headers["authorization"] = "Bearer " + (key or self.admin)
        r = urllib.request.Request(
            f"http://127.0.0.1:{self.ports[node][0]}{path}", None if body is None else json.dumps(body).encode(), headers, method=method
        )
        try:
            with OPENER.open(r, timeout=60) as a:
                status, raw = a.status, a.read()
        except urllib.error.HTTPError as e:
            status, raw = e.code, e.read()
        except OSError as e:
            return 0, str(e)
        try:
            return status, json.loads(raw)
        except ValueError:
            return status, raw.decode(errors="replace")

    def call(self, method, path, body=None, key=None):
        end = time.monotonic() + 30
        while True:
            status, answer = self.once(method, path, body, key)
            if not (status in (429, 503) and isinstance(answer, dict) and answer.get("retriable")) or time.monotonic() > end:
                return status, answer
            time.sleep(0.3)

    def ok(self, method, path, body=None, key=None):
        status, answer = self.call(method, path, body, key)
        if status // 100 != 2 or status == 207:
            raise RuntimeError(f"{method} {path}: {status} {str(answer)[:400]}")
        return answer

    def cli(self, *args, stdin=None):
        env = {**os.environ, "GOQUEUE_CLI_CONFIG": os.path.join(self.root, "no-contexts.yaml")}
        for _ in range(3):  # a busy machine may miss the time-out for connecting
            r = subprocess.run(
                [os.path.join(self.bin, "goqueue"), *args, "--server", f"127.0.0.1:{self.ports[0][1]}", "--key-file", self.key_file],
                input=stdin or "",
                capture_output=True,
                text=True,
                env=env,
                cwd=self.root,
                timeout=600,
            )
            if not r.stderr.startswith("goqueue: cannot connect"):
                break
        if r.returncode:
            raise RuntimeError(f"goqueue {' '.join(args)}: {r.returncode} {r.stderr[-600:]}")
        return r.stdout + r.stderr

    def kafka(self, request, *args, login=None, port=None):
        """One request of kafka_wire.py on a new connection; requests about a group go to its coordinator."""
        if port is None and request in ("commit", "committed", "delete_offset"):
            port = self.kafka("coordinator", args[0])
        k = Kafka(port if port and port > 0 else self.ports[0][4])
        try:
            error = k.login(*(login or ("admin", self.admin)))
            return f"login failed with error {error}" if error else getattr(k, request)(*args)
        finally:
            k.close()


def raw(m, f):
    return base64.b64decode(m[f + "Base64"]) if f + "Base64" in m else None if m.get(f) is None else m[f].encode()


def short(b):
    return None if b is None else b.decode() if len(b) <= 40 and b.isascii() else "sha256:" + hashlib.sha256(b).hexdigest()[:24]


def read(s, topic, partition, isolation="committed"):
    out, at = [], "earliest"
    while True:
        page = s.ok(
            "GET", f"/v1/topics/{topic}/partitions/{partition}/messages?limit=10000&maxBytes=16777216&isolation={isolation}&offset={at}"
        )
        out += page["messages"]
        if page["nextOffset"] >= page["highWatermark"] or page["nextOffset"] == at:
            return out
        at = page["nextOffset"]


def observe(s, fact, keys):
    """What the server says now about a fact."""
    kind = fact["kind"]
    if kind == "call":
        status, answer = s.call(fact["method"], fact["path"], fact.get("body"), keys[fact["as"]] if "as" in fact else None)
        return {"status": status, "answer": answer}
    if kind == "log":  # all messages of a partition: how many, the first and the last, and a hash of all
        rows = [
            [
                m["offset"] if fact.get("offsets", True) else None,
                m["timestamp"],
                short(raw(m, "key")),
                short(raw(m, "value")),
                m["headers"],
                m["priority"],
            ]
            for m in read(s, fact["topic"], fact["partition"], fact.get("isolation", "committed"))
        ]
        if fact.get("compacted"):
            rows = [r for r in {r[2]: r for r in rows}.values() if r[3] is not None]
            rows.sort(key=lambda r: r[2])
        return {
            "count": len(rows),
            "ends": rows[:1] + rows[-1:],
            "sha256": hashlib.sha256(json.dumps(rows, sort_keys=True).encode()).hexdigest(),
        }
    if kind == "kafka":
        return s.kafka(fact["request"], *fact["args"], login=fact.get("login"))
    if kind == "cli":
        return bool(s.cli(*fact["args"]))
    if kind == "hold":  # how many messages a group can lease without settling any
        got, end = 0, time.monotonic() + 30
        while True:
            n = len(
                s.ok("POST", f"/v1/groups/{fact['group']}/poll", dict(fact["poll"], max=100, waitMs=1000, visibilityMs=600000))["messages"]
            )
            got += n
            if not n and (got >= fact["want"] or time.monotonic() > end):
                return got
    if kind == "values":
        return sorted(m["value"] for p in range(fact["partitions"]) for m in read(s, fact["topic"], p))
    if kind == "drain":  # what a group still gets, as VALUE#ATTEMPT
        got, empty, body = [], 0, dict(fact["poll"], max=fact.get("max", 200), waitMs=500, visibilityMs=20000)
        if "join" in fact:
            j = s.ok("POST", f"/v1/groups/{fact['group']}/join", fact["join"])
            body = {"member": j["member"], "epoch": j["epoch"], "max": 200, "waitMs": 500}
        end = time.monotonic() + 45  # long enough for a lease whose answer was lost
        while empty < 2 or (len(got) < (fact["want"][0] if fact.get("count") else len(fact["want"])) and time.monotonic() < end):
            a = s.ok("POST", f"/v1/groups/{fact['group']}/poll", body, keys[fact["as"]] if "as" in fact else None)
            got += [m["value"] + (f"#{m['attempt']}" if fact.get("attempts") else "") for m in a["messages"]]
            empty = 0 if a["messages"] else empty + 1
            if a["messages"] and "join" not in fact:
                s.ok(
                    "POST",
                    f"/v1/groups/{fact['group']}/ack",
                    {"receipts": [m["receipt"] for m in a["messages"]]},
                    keys[fact["as"]] if "as" in fact else None,
                )
        if fact.get("count"):
            return [len(got), len(set(got))]
        return got if fact.get("ordered") else sorted(got)
    raise ValueError(kind)


def differs(want, got, at=""):
    if isinstance(want, dict) and isinstance(got, dict):
        return next(filter(None, (differs(v, got.get(k), f"{at}.{k}") for k, v in want.items())), None)
    if isinstance(want, list) and isinstance(got, list) and len(want) == len(got):
        return next(filter(None, (differs(w, g, f"{at}[{i}]") for i, (w, g) in enumerate(zip(want, got)))), None)
    return None if want == got else f"{at or 'answer'}: expected {json.dumps(want)[:240]}, found {json.dumps(got)[:240]}"


def judge(s, fact, keys):
    end = time.monotonic() + fact.get("within", 0)
    while True:
        try:
            wrong = differs(fact["want"], observe(s, fact, keys))
        except (RuntimeError, KeyError, TypeError, OSError) as e:
            wrong = repr(e)[:400]
        if not wrong or time.monotonic() >= end:
            return wrong
        time.sleep(0.5)


def damage_copy(root, what):
    def find(*patterns):
        return [f for p in patterns for f in glob.glob(f"{root}/{p}", recursive=True) if os.path.isfile(f)]

    files = {
        "journal": find("*/journal/*.frames"),
        "tiered": find("store/data/**", "backups/*/data/**"),
        "partition": find("*/partitions/*/*.log", "store/parts/**", "backups/*/parts/**")
        + [f for f in find("snapshot/**") if not f.endswith(".json")],
        "metadata": find("*/metadata/snapshot-*", "*/metadata/log-*/*.log", "store/cuts/**", "backups/*/cuts/**", "snapshot/snapshot.json"),
    }[what]
    for name in files:  # each file loses the second half of its content
        with open(name, "r+b") as f:
            n = len(f.read().rstrip(b"\0"))
            f.seek(n // 2)
            f.write(bytes(n - n // 2))
    print(f"damaged {len(files)} files")


def open_part(bin_dir, part, root, admin, damage=None):
    with tarfile.open(os.path.join(HERE, f"{ARCHIVES[part]}.tar.gz")) as t:
        t.extractall(root, **({"filter": "tar"} if hasattr(tarfile, "tar_filter") else {}))
    if part == "store":
        shutil.rmtree(root + "/node-1")
    if damage not in (None, "expected"):
        damage_copy(root, damage)
    return Servers(bin_dir, root, {"single": ["node-1"], "cluster": ["n1", "n2", "n3"]}.get(part, ["new-7"]), admin)


def main(args):
    damage = args.pop(args.index("--damage") + 1) if "--damage" in args else None
    shift = int(float(args.pop(args.index("--days") + 1)) * 86400) if "--days" in args else 0
    if shift:
        SERVER_ENV.update(
            LD_PRELOAD=subprocess.check_output(["faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"], text=True).strip(),
            FAKETIME=f"{shift:+}",
            FAKETIME_DONT_FAKE_MONOTONIC="1",
            FAKETIME_FORCE_MONOTONIC_FIX="0",
        )
    words = [a for a in args if not a.startswith("--")]
    if not words or any(w not in ARCHIVES for w in words[1:]):
        sys.exit(__doc__)
    expected, right, total = json.load(gzip.open(os.path.join(HERE, "expected.json.gz"))), 0, 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for part in words[1:] or ARCHIVES:
        e, root, s, good = expected["cluster" if part == "cluster" else "single"], tempfile.mkdtemp(prefix="gq-compat-"), None, 0
        facts = [
            dict(f)
            for f in e["facts"]
            if part in f.get("parts", ARCHIVES) and f.get("from", 0) <= (time.time() + shift) * 1000 < f.get("until", 1 << 62)
        ]
        if damage == "expected":
            f = next(f for f in facts if f["kind"] == "values" and f["want"])
            f["want"] = f["want"][1:]
        try:
            s = open_part(words[0], part, root, e["keys"]["admin"], damage)
            s.start()
            if part == "snapshot":
                s.cli("snapshot", "restore", "snapshot")
            if part in ("store", "backup"):
                s.cli("cluster", "restore", "--from", f"file://{root}/" + ("store" if part == "store" else "backups/one"))
            for f in facts:
                wrong = judge(s, f, e["keys"])
                good += not wrong
                if wrong:
                    print(f"WRONG {part}: {f['name'][:80]}: {wrong}", flush=True)
                if wrong and damage:
                    break
        except RuntimeError as x:
            print(f"WRONG {part}: {x}")
        finally:
            if s:
                s.stop()
            print("kept: " + root) if "--keep" in args else shutil.rmtree(root)
        print(f"{part}: {good} of {len(facts)} right", flush=True)
        right += good
        total += len(facts)
    print(f"{right} of {total}")
    return 0 if total and right == total else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
