"""Runs the shell blocks of docs/*.md against a broker. Lines that begin with { are the answer to the command before them: the real one has to have the same fields.

README.md, docs/start/getting-started.md and docs/start/tutorial.md are run by the judge first-steps, docs/clients/kafka.md by kafka, the C# of client.md and testing.md by packages, docs/reference/cli.md is written by the program itself.
"""
import json
import os
import re
import subprocess
import sys

ROOT, BIN = os.environ["GOQUEUE_ROOT"], os.environ["GOQUEUE_BIN"]
PORTS = {"localhost:8080": os.environ["GOQUEUE_HTTP"], "localhost:9000": os.environ["GOQUEUE_GRPC"]}

# What needs more than a broker, with the judge that does the same thing.
ELSEWHERE = {
    r"(sudo |make package|docker |helm |kubectl |export TF_VAR|deploy/tf|k6 )": "install, container, chart, deploy",
    r"(git clone|dotnet )": "packages",
    r"(bin/goqueue|peers=|goqueue dev|goqueue-server)": "run, kafka, access",
    r"(export AWS_|aws sqs )": "sqs",
    r"(goqueue import kafka|send\(\) )": "kafka-tools; they need a second cluster",
    r"goqueue cluster safe-to-stop": "chart; it needs other nodes",
    r".*broker1\.example|goqueue topic list --context prod": "tls",
}

# Pages that other judges follow.
FOLLOWED = {"cli", "client", "cluster", "getting-started", "kafka", "runbook", "testing", "tiered-storage", "tutorial"}

PREPARE = {
    "backup": """
        goqueue topic create orders
        goqueue produce orders -m kept""",
    "jobs": '"$GOQUEUE_ROOT/tests/acceptance/quick-start" "$GOQUEUE_GRPC"',
    "rest-api": """
        for name in orders reports; do goqueue topic create $name --partitions 3; done
        for partition in 0 1 2; do seq 50 | goqueue produce orders --partition $partition --header trace=4711; done""",
    "schemas": """
        echo '{"type":"record","name":"order","fields":[{"name":"id","type":"long"}]}' >order.avsc
        goqueue topic create orders""",
    "tracing": """
        goqueue topic create orders --partitions 3 --tracing 100%
        seq 4712 | goqueue produce orders --partition 2 --header traceparent=00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01""",
    "transactions": """
        for name in orders invoices; do goqueue topic create $name; done
        echo 1 | goqueue produce orders
        curl -fsS -X POST localhost:8080/v1/groups/billing/poll -H 'content-type: application/json' -d '{"topic":"orders","waitMs":5000}'""",
    "security": "goqueue context set prod --server $SECURED",
}

# What a reader has or has not at this place.
BEFORE = {
    "goqueue schema check": "goqueue schema delete orders-value",
    "goqueue snapshot restore backup-monday  ": "goqueue topic delete orders --now",
    "goqueue txn list": """curl -fsS -X POST localhost:8080/v1/transactions/begin -H 'content-type: application/json' -d '{"transactionalId":"billing-1"}'""",
    "goqueue key create billing --tenant acme --role producer --certificate": "goqueue tenant create acme",
    "goqueue tenant create acme": """
        goqueue key list -o json | jq -r '.keys[] | select(.user == "billing").id' | xargs -rn1 goqueue key revoke
        goqueue tenant delete acme""",
}


def blocks(page):
    """Commands with the answer that stands behind them."""
    inside, found = False, []
    for number, line in enumerate(open(f"{ROOT}/docs/{page}.md", encoding="utf-8"), 1):
        if line.startswith("```"):
            inside = line.startswith("```sh") and not inside
        elif inside and line.strip():
            if found and found[-1][1].endswith("\\\n"):
                found[-1][1] += line
            elif found and (line[0] == "{" or line[0] == " "):
                found[-1][2] += line
            else:
                found.append([number, line, ""])
    return found


def pages():
    """All that have shell blocks. The one whose broker asks who one is comes last, as it is another broker."""
    found = {name[:-3] for name in os.listdir(f"{ROOT}/docs") if name.endswith(".md") and blocks(name[:-3])}
    return sorted(found - FOLLOWED, key=lambda page: (page == "security", page))


def shell(command, receipt="", producer="17", plan="4711", shown=""):
    for usual, here in PORTS.items():
        command = command.replace(usual, here)
    command = re.sub(r"AZq7\w*\.\.\.", receipt, command).replace('"producerId":17', f'"producerId":{producer}').replace("dlq start 4711", f"dlq start {plan}")
    command = re.sub(r"plan=\w{16}", f"plan={shown}", command)
    done = subprocess.run(["bash", "-c", "set -euo pipefail\n" + command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
    return done.returncode, done.stdout


def secured():
    """A broker that asks who one is, as docs/operate/authentication.md starts it."""
    arguments = [f"--{port}-port=0" for port in ("http", "grpc", "metrics", "peer", "kafka")]
    broker = subprocess.Popen([f"{BIN}/goqueue-server", "--set", "auth.enabled=true", *arguments], stdout=subprocess.PIPE, stderr=open("secured.log", "w"), text=True,
                              env={name: value for name, value in os.environ.items() if not name.startswith("GOQUEUE_")})
    del os.environ["GOQUEUE_SERVER"]  # the context names it
    os.environ["SECURED"] = json.loads(broker.stdout.readline())["grpc"]
    return broker


def fields(text):
    return set(re.findall(r'"(\w+)":', text))


def main():
    os.environ.update(PATH=f"{BIN}:{os.environ['PATH']}", GOQUEUE_SERVER=os.environ["GOQUEUE_GRPC"], GOQUEUE_CLI_CONFIG=f"{os.getcwd()}/contexts.yaml")
    ran, left, failed = 0, 0, []
    for page in sys.argv[1:] or pages():
        receipt, producer, plan, shown = "none", "17", "4711", ""
        broker = secured() if page == "security" else None
        for number, command, answer in [[0, PREPARE.get(page, ""), ""], *blocks(page)]:
            if number and any(re.match(begin, command) for begin in ELSEWHERE):
                left += 1
                continue
            before = next((do for begin, do in BEFORE.items() if command.startswith(begin)), "")
            status, said = shell(f"{before}\n{command}", receipt, producer, plan, shown)
            print(f"--- {page}:{number} {command.strip()}\n{said}", flush=True)
            receipt = next(iter(re.findall(r'"receipt":"([^"]+)"', said)), receipt)
            producer = next(iter(re.findall(r'"producerId":(\d+)', said)), producer)
            plan = next(iter(re.findall(r"dlq start (\d+)", said)), plan)
            shown = next(iter(re.findall(r'"id":"(\w{16})","changes"', said)), shown)
            missing = fields(answer) - fields(said)
            if status or missing or '"code":' in said:
                failed.append(f"docs/{page}.md:{number}: {command.strip()}: {f'no {sorted(missing)}' if missing else said.strip()[:300]}")
            ran += number > 0
        if broker:
            broker.terminate()
            broker.wait()
        else:
            shell("goqueue topic list -o json | jq -r '.[].name' | xargs -rn1 goqueue topic delete --now")
    print("\n".join(failed))
    print(f"{ran} commands of the documents, {left} in other judges")
    return bool(failed)


sys.exit(main())
