"""Evaluates the queries of the autoscaling guide in the Prometheus at the given address."""

import json
import os
import re
import subprocess
import sys
import time
import urllib.parse
import urllib.request
from pathlib import Path

HOUR = 3_600_000
guide = Path(os.environ["GOQUEUE_ROOT"], "docs/operate/autoscaling.md").read_text()
keda, recent, adapter, tenant_adapter = re.findall(r" (?:query|metricsQuery): (.*)", guide)
selector, tenant_selector = (dict(re.findall(r"(\w+): ([\w.-]+)", one)) for one in re.findall("matchLabels: {(.*?)}", guide))
adapter = adapter.replace("<<.LabelMatchers>>", ",".join(f'{label}="{value}"' for label, value in selector.items()))
tenant_adapter = re.sub(r"<<\.LabelValuesByName\.(\w+)>>", lambda label: tenant_selector[label[1]], tenant_adapter)
queries = [keda, adapter, keda + " " + re.search("Append `(.*?)`", guide)[1]]


def call(path, body=None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://{os.environ['GOQUEUE_HTTP']}/v1/{path}", data, {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        return json.loads(response.read() or "null")


def create(name, messages=({},), **settings):
    call("topics", {"name": name, "partitions": 1, "settings": {"jobHistoryMs": HOUR}})
    call("groups", {"group": name, "type": "shared", "settings": {"topics": [name], **settings}})
    call(f"topics/{name}/batch", {"messages": [{"value": "x", **message} for message in messages]})


def take(name, action=None, lease=HOUR, **fields):
    [message] = call(f"groups/{name}/poll", {"topic": name, "max": 1, "waitMs": 20_000, "visibilityMs": lease})["messages"]
    if action:
        call(f"groups/{name}/{action}", {"receipts": [message["receipt"]], **fields})


def evaluate(query, name):
    text = urllib.parse.urlencode({"query": query.replace('"mail"', f'"{name}"')})
    with urllib.request.urlopen(f"{sys.argv[1]}/api/v1/query?{text}", timeout=30) as response:
        return [int(one["value"][1]) for one in json.load(response)["data"]["result"]]


for queue in ("due", "future", "expired", "running", "paused"):
    create(queue)
create("delayed", [{"delayMs": HOUR}])
create("throttled", [{}, {}], rate="1/h")
take("due", "nack", delayMs=500)
take("future", "nack", delayMs=HOUR)
take("expired", lease=1000)
take("running")
take("throttled", "ack")
call("groups/paused/pause", {})
call("schedules", {"topic": "delayed", "name": "daily", "every": "24h", "message": {"value": "x"}})
call("schedules/delayed/daily/run", {})
take("delayed", "ack")
call("tenants", {"name": "acme"})
for command in ("job create-queue acme/mail", "produce acme/mail -m x", "produce acme/mail -m y"):
    subprocess.run([f"{os.environ['GOQUEUE_BIN']}/goqueue", *command.split(), "--server", os.environ["GOQUEUE_GRPC"]], check=True)
create("new", [{}] * 3)  # last, so that a sample with these jobs includes everything else

ready = {"new": 3, "due": 1, "expired": 1, "running": 0, "future": 0, "paused": 0, "delayed": 0, "throttled": 0}
expected = {name: [count] for name, count in (ready | {"running": 1}).items()}
deadline = time.monotonic() + 60
while True:
    seen = [{name: evaluate(query, name) for name in ready} for query in queries]
    counts = {name: call(f"groups/{name}/jobs/counts")["counts"]["ready"] for name in ready}
    others = [evaluate(keda, "acme/mail"), evaluate(tenant_adapter, "mail"), evaluate(recent, "paused")]  # a rate needs two scrapes
    if seen == [expected] * len(queries) and counts == ready and others == [[2], [2], [0]]:
        break
    assert time.monotonic() < deadline, (seen, counts, others)
    time.sleep(0.5)
assert evaluate(keda, "missing") == []
take("new", "ack")
while evaluate(recent, "new") != [1]:
    assert time.monotonic() < deadline + 30, "a delivery keeps no worker"
    time.sleep(0.5)
