"""One scenario for the .NET, TypeScript and Python clients. Each program takes a command and the broker's address.

publish: declares the topic `jobs`, the group `workers` and a schedule, then publishes {"name": LINE} for each input line and prints
         `published LINE`. The line `delayed` is delayed.
work:    prints `started NAME` and `done NAME` for each job, and stops gracefully on SIGTERM. The job `fail` throws, and a job whose name
         is the path of a missing file waits for that file.
"""

import sys

import httpx
import pytest
from processes import BIN, DOTNET, ROOT, TMP, named_ports, until

CLIENTS = {
    "dotnet": (DOTNET, "grpc"),
    "typescript": (["node", f"{TMP}/clients/typescript/test/scenario.mjs"], "grpc"),
    "python": ([sys.executable, f"{ROOT}/clients/python/tests/scenario.py"], "http"),
}


@pytest.mark.parametrize("client", CLIENTS)
def test_no_job_is_lost_when_the_broker_and_a_worker_are_killed(client, start, tmp_path):
    ports = named_ports("http", "grpc", "peer")
    program, protocol = CLIENTS[client]
    address = f"127.0.0.1:{ports[protocol]}"
    rest = httpx.Client(base_url=f"http://127.0.0.1:{ports['http']}/v1", timeout=60)
    server = [f"{BIN}/goqueue-server", "--data", tmp_path / "data", "--bind", "127.0.0.1", "--metrics-port", "0"]
    server += [part for name, port in ports.items() for part in (f"--{name}-port", str(port))]

    def stored(topic):
        return rest.get(f"/topics/{topic}/partitions/0/messages?limit=10000").json().get("messages", [])

    # The worker starts before the broker and before its topic.
    worker = start(*program, "work", address)
    until(lambda: address in worker.log.read_text())
    broker = start(*server)
    publisher = start(*program, "publish", address)

    # The broker is killed with publishes and deliveries in flight.
    names = [f"job-{number}" for number in range(300)]
    publisher.send(*names[:50])
    until(lambda: "job-49" in worker.printed("done "))
    publisher.send("delayed", *names[50:250])
    until(lambda: "job-50" in publisher.printed("published "))
    broker.crash()
    publisher.send(*names[250:])
    start(*server)
    until(lambda: {*names, "delayed", "tick"} <= set(worker.printed("done ")))
    assert [one["value"] for one in stored("jobs") if "job-" in one["value"]] == [f'{{"name":"{name}"}}' for name in names]
    rest.delete("/schedules/jobs/tick").raise_for_status()

    # A failing handler and an invalid payload are logged and dead-lettered with their reasons.
    publisher.send("fail")
    rest.post("/topics/jobs/publish", json={"value": "{"}).raise_for_status()
    until(lambda: len(stored("jobs.dlq")) >= 2)
    letters = {one["value"]: one["headers"] for one in stored("jobs.dlq")}
    failed = letters['{"name":"fail"}']
    assert failed["goqueue-dlq-attempts"] == "4"
    assert "out of stock" in failed["goqueue-dlq-reason"] and "scenario" in failed["goqueue-dlq-reason"].lower()
    assert "json" in letters["{"]["goqueue-dlq-reason"].lower()
    until(lambda: "out of stock" in worker.log.read_text())

    # The job of a killed worker goes to the next worker, which finishes it after SIGTERM.
    gate = tmp_path / "gate"
    publisher.send(gate)
    until(lambda: str(gate) in worker.printed("started "))
    worker.crash()
    worker = start(*program, "work", address)
    until(lambda: str(gate) in worker.printed("started "))
    until(lambda: rest.get("/groups/workers").json()["partitions"][0]["lag"] == 1)
    worker.terminate()
    gate.touch()
    publisher.stdin.close()
    assert (worker.wait(60), publisher.wait(60)) == (0, 0)
    assert str(gate) in worker.printed("done ")
    assert (rest.get("/groups/workers").json()["partitions"][0]["lag"], len(stored("jobs.dlq"))) == (0, 2)
