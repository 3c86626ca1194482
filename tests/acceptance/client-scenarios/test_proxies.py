"""Every protocol and client through the HAProxy and nginx configurations in deploy/proxies. test_contract.py describes the programs."""

import json
import re
import socket
import ssl
import subprocess
import uuid

import httpx
import pytest
from cluster import PROGRAMS, command
from processes import BIN, TMP, until
from proxies import CLIENT, NODES, PROXY, Proxy, shipped, start_nodes


def run(*words, stdin=""):
    result = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=120, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def unique_name():
    return f"q-{uuid.uuid4().hex[:8]}"


class Site:
    def __init__(self, folder):
        self.folder, self.ca = folder, folder / "pki/ca.pem"
        bootstrap = (folder / "n1/admin.key").read_text().strip()
        self.direct = httpx.Client(base_url=f"http://{NODES[0]}:8080/v1", auth=("", bootstrap), timeout=60)
        self.admin = self.create_key()
        self.key = self.admin["secret"]
        (folder / "key").write_text(self.key)

    def create_key(self):
        key = self.direct.post("/admin/keys", json={"user": "ada", "roles": ["admin"], "aws": True}).raise_for_status().json()
        until(lambda: all(self.direct.get(f"http://{node}:8080/v1/topics", auth=("", key["secret"])).is_success for node in NODES))
        return key

    def queue(self):
        name = unique_name()
        self.direct.post("/topics", json={"name": name, "partitions": 3}).raise_for_status()
        self.direct.put(f"/groups/{name}", json={"settings": {"topics": [name], "visibilityMs": 5000}}).raise_for_status()
        return name

    def address(self, key=None):
        return f"Address=https://{PROXY}:9443;Http=https://{PROXY}:8443;TlsCa={self.ca};ApiKey={key or self.key}"

    def cli(self, *words, stdin=""):
        flags = [f"--server=https://{PROXY}:9443", f"--tls-ca={self.ca}", f"--key-file={self.folder}/key"]
        return run(f"{BIN}/goqueue", *flags, *words, stdin=stdin)

    def curl(self, target, *words, stdin=""):
        flags = ["-sS", "--fail-with-body", "--cacert", self.ca, "--interface", CLIENT, "-HX-Forwarded-For: 192.0.2.66"]
        return run("curl", *flags, *words, f"https://{PROXY}:{target}", stdin=stdin)

    def audited_addresses(self, name):
        def entries():
            return [line for log in self.folder.glob("n?/audit.jsonl") for line in log.read_text().split("\n")[:-1] if name in line]

        until(entries)
        return {json.loads(line)["address"] for line in entries()}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("proxied")
    nodes = start_nodes(folder)
    try:
        until(lambda: all('"event":"ready"' in node.log.read_text() for node in nodes))
        until(lambda: all(httpx.get(f"http://{node}:8080/ready", timeout=60).is_success for node in NODES))
        yield Site(folder)
    finally:
        for node in nodes:
            node.crash()


@pytest.fixture(params=["haproxy", "nginx"])
def proxy(request, site):
    with Proxy(request.param, site.folder) as proxy:
        yield proxy


def test_rest_and_the_console_keep_the_origin_and_the_client_address(site, proxy):
    name, browser = unique_name(), ["-u", f":{site.key}", f"-HOrigin: https://{PROXY}:8443"]
    site.curl("8443/v1/topics", *browser, "--json", "@-", stdin=json.dumps({"name": name}) + " " * (2 << 20))
    assert site.audited_addresses(name) == {CLIENT}
    assert json.loads(site.curl("8443/console/v1/session", *browser))["user"] == "ada"
    with pytest.raises(AssertionError, match="cross-site"):
        site.curl("8443/v1/topics", *browser[:2], "-HOrigin: https://other.example", "--json", "{}")


def test_grpc_keeps_the_client_address_long_streams_and_late_trailers(site, proxy):
    name, headers = unique_name(), [f"-Hauthorization: Bearer {site.key}", "-Hcontent-type: application/grpc", "-Hte: trailers"]
    request = f"\0\0\0\0{len(name) + 2:c}\n{len(name):c}{name}"
    site.curl("9443/goqueue.v1.GoQueue/CreateTopic", *headers, "-o/dev/null", "--data-binary", "@-", stdin=request)
    assert site.audited_addresses(name) == {CLIENT}

    topic, lines = site.queue(), [f"{number:01000}" for number in range(5000)]
    site.cli("produce", topic, stdin="\n".join(lines))
    assert sorted(site.cli("consume", topic, "--from-beginning", "--max=5000").split()) == lines
    assert not any("too large" in log.read_text() for log in site.folder.glob("error.log"))
    run("node", f"{TMP}/clients/typescript/test/late-trailer.mjs", site.address(), topic)


def test_sqs_signatures_and_queue_urls(site, proxy):
    def call(action, **fields):
        signing = ["--aws-sigv4", "aws:amz:us-east-1:sqs", "-u", f"{site.admin['key']['id']}:{site.admin['awsSecret']}"]
        headers = ["-HContent-Type: application/x-amz-json-1.0", f"-HX-Amz-Target: AmazonSQS.{action}"]
        flags = ["-sS", "--fail-with-body", "--cacert", site.ca, "--interface", CLIENT]
        return json.loads(run("curl", *flags, *signing, *headers, "-d", json.dumps(fields), f"https://{PROXY}:9325/"))

    name = unique_name()
    url = call("CreateQueue", QueueName=name)["QueueUrl"]
    assert url.startswith(f"https://{PROXY}:9325/")
    assert site.audited_addresses(name) == {CLIENT}
    call("SendMessage", QueueUrl=url, MessageBody="hello", DelaySeconds=1)
    assert call("ReceiveMessage", QueueUrl=url, WaitTimeSeconds=20)["Messages"][0]["Body"] == "hello"


def test_kafka_clients_inside_and_outside_get_their_own_addresses(site, proxy):
    kcat = ["kcat", "-Xsasl.mechanism=PLAIN", "-Xsasl.username=ada", f"-Xsasl.password={site.key}", "-t", site.queue()]
    inside = [*kcat, "-b", f"{NODES[0]}:9092", "-Xsecurity.protocol=SASL_PLAINTEXT"]
    outside = [*kcat, "-b", f"{PROXY}:9501", "-Xsecurity.protocol=SASL_SSL", f"-Xssl.ca.location={site.ca}"]
    outside.append("-Xssl.endpoint.identification.algorithm=none")  # librdkafka compares only DNS names
    until(lambda: set(re.findall(r" at (\S+)", run(*outside, "-L"))) == {f"{PROXY}:950{number}" for number in (1, 2, 3)})
    assert set(re.findall(r" at (\S+)", run(*inside, "-L"))) == {f"{node}:9092" for node in NODES}
    for partition in "012":
        run(*outside, "-P", "-p", partition, stdin=f"{partition}\n")
    assert sorted(run(*outside, "-C", "-c3").split()) == list("012")

    tls = ssl.create_default_context(cafile=site.ca)
    with tls.wrap_socket(socket.create_connection((PROXY, 9501), source_address=(CLIENT, 0)), server_hostname=PROXY) as connection:
        until(lambda: f"{CLIENT}:{connection.getsockname()[1]}" in site.direct.get("/admin/connections").text)


def test_clients_lose_nothing_during_a_reload(site, proxy, start):
    topics, names = {client: site.queue() for client in ("hosting", "typescript", "python")}, []
    publishers, workers = ([start(*command(one, job, site.address(), topics[one])) for one in topics] for job in ("publish", "work"))

    def publish():
        names.extend([f"job-{len(names) + number}" for number in range(20)])
        for publisher in publishers:
            publisher.send(*names[-20:])
        until(lambda: all(publisher.printed("published ") == names for publisher in publishers))

    publish()
    until(lambda: all(worker.printed("done ") for worker in workers))
    old = proxy.workers()
    proxy.reload()
    until(lambda: publish() or not old & proxy.workers())
    publish()
    until(lambda: all(set(worker.printed("done ")) == set(names) for worker in workers))
    for topic in topics.values():
        pages = [site.direct.get(f"/topics/{topic}/partitions/{partition}/messages?limit=10000").json() for partition in range(3)]
        assert sorted(message["key"] for page in pages for message in page["messages"]) == sorted(names)


def test_error_pages_end_no_worker(site, start):
    topics, keys = {client: site.queue() for client in PROGRAMS}, {client: site.create_key()["secret"] for client in PROGRAMS}
    workers = [start(*command(client, "work", site.address(keys[client]), topics[client])) for client in PROGRAMS]

    def fail(response):
        log = site.folder / unique_name()
        config = shipped("nginx.conf", site.folder).replace("location / {", f"location / {{ return {response};")
        config = config.replace("access_log off;", f"log_format keys $http_authorization; access_log {log} keys;")
        with Proxy("nginx", site.folder, config):
            until(lambda: all(key in log.read_text() for key in keys.values()))

    def work(name):
        with Proxy("nginx", site.folder):
            for topic in topics.values():
                step = {"value": json.dumps({"name": name}), "headers": {"message-type": "Step"}}
                site.direct.post(f"/topics/{topic}/publish", json=step).raise_for_status()
            until(lambda: all(name in worker.printed("done ") for worker in workers))

    fail(404)
    work("first")
    for response in (401, """403 '{"code": "Forbidden"}'""", 404, 413, 500, 502):
        fail(response)
    work("second")
