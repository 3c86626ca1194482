import json
import multiprocessing
import os
import socket
import ssl
import subprocess
import traceback
from pathlib import Path

import httpx
import pytest
from goqueue import BatchError, Client, GoQueueError, OutgoingMessage
from support import texts


@pytest.fixture
def closed_port():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def change_next_response(monkeypatch, change):
    def send(http, request):
        monkeypatch.undo()
        return change(http.send(request))

    monkeypatch.setattr(httpx.Client, "send", send)


def lose(_):
    raise httpx.ReadError("connection reset")


def fail_second_message(code, retriable):
    error = {"error": {"code": code, "retriable": retriable}}
    return lambda response: httpx.Response(207, json={"results": [response.json()["results"][0], error]})


def test_fails_over_to_the_next_node(url, topic, closed_port, caplog):
    with Client(f"{closed_port}, {url}/") as client:
        assert client.publish(topic, "a").offset == next(client.read(topic, 0)).offset
    assert closed_port in caplog.text


@pytest.mark.parametrize("status", [302, 401, 403, 404, 413, 500, 503])
@pytest.mark.parametrize("page", ["", "<html></html>", '{"code": 403}', '{"code": "Forbidden"}'])
def test_retries_after_the_error_page_of_a_proxy(url, topic, monkeypatch, status, page):
    change_next_response(monkeypatch, lambda _: httpx.Response(status, text=page))
    with Client(url) as client:
        assert client.publish(topic, "a").offset == next(client.read(topic, 0)).offset


def test_unreachable_broker_has_a_known_outcome(closed_port):
    with Client(closed_port, timeout=0.2) as client, pytest.raises(GoQueueError) as failure:
        client.publish("orders", "a")
    assert (failure.value.code, failure.value.outcome_unknown) == ("UNREACHABLE", False)


def test_publish_is_stored_once_after_a_lost_response(client, topic, monkeypatch):
    change_next_response(monkeypatch, lose)
    client.publish(topic, "a")
    assert texts(client, topic) == ["a"]


def test_connections_to_a_frozen_node_behind_one_address_cost_one_long_timeout(client, topic, monkeypatch):
    limits = []

    def send(_, request):
        limits.append(request.extensions["timeout"]["read"])
        if len(limits) == 3:
            monkeypatch.undo()
        raise httpx.ReadTimeout("frozen")

    monkeypatch.setattr(httpx.Client, "send", send)
    client.publish(topic, "a")
    assert (sum(limits) < 6, texts(client, topic)) == (True, ["a"])


def test_delete_is_not_retried_after_a_lost_response(client, topic, monkeypatch):
    change_next_response(monkeypatch, lose)
    with pytest.raises(GoQueueError, match="UNREACHABLE") as failure:
        client.delete_topic(topic)
    assert failure.value.outcome_unknown


def test_partial_batch_is_retried_or_reported(client, topic, monkeypatch):
    change_next_response(monkeypatch, fail_second_message("TIMEOUT", False))
    assert [one.offset for one in client.publish_batch(topic, map(OutgoingMessage, "ab"))] == [one.offset for one in client.read(topic, 0)]
    change_next_response(monkeypatch, fail_second_message("STORAGE_FAILURE", False))
    with pytest.raises(BatchError, match="1 of 2") as failure:
        client.publish_batch(topic, map(OutgoingMessage, "cd"))
    stored, failed = failure.value.results
    assert (texts(client, topic, start=stored.offset)[0], failed.code) == ("c", "STORAGE_FAILURE")


@pytest.mark.parametrize("options", [{"url": ""}, {"url": "ftp://localhost"}, {"url": "localhost:x"}, {"api_key": "a\nb"}, {"timeout": 0}])
def test_invalid_option_is_named(options):
    with pytest.raises(ValueError, match=next(iter(options))):
        Client(**options)


@pytest.mark.parametrize(
    "url",
    [
        "http://user:s3cret@localhost",
        "localhost:s3cret",
        "localhost?key=s3cret",
        "Http=localhost;Pass=s3cret",
        "Http=localhost,ApiKey=s3cret",
        "Http=localhost;ApiKey='s3cret",
        "Address=localhost;ApiKey=s3cret",
        "Http=localhost;ApiKeyFile=s3cret",
        "gqk_s3cret",
    ],
)
def test_a_mistyped_url_is_not_quoted(url):
    with pytest.raises(ValueError, match="url") as failure:
        Client(url)
    assert "s3cret" not in "".join(traceback.format_exception(failure.value))


def test_connection_string_with_tls_and_a_key_file(name):
    ready = json.loads(Path(os.environ["GOQUEUE_SECURE_READY"]).read_text())
    with Client(f" Address=unused:1; http = '{ready['http']}' ;Tls Ca={ready['tlsCa']};ApiKeyFile={ready['keyFile']};\r\n") as client:
        assert client.create_topic(name).name == name


def test_forked_processes_receive_their_own_responses(client, topic):
    def publish(target):
        for _ in range(30):
            try:
                assert client.publish(target, "a").topic == topic
            except GoQueueError as error:
                assert (target, error.code) == ("missing", "UNKNOWN_TOPIC")

    children = [multiprocessing.get_context("fork").Process(target=publish, args=(target,)) for target in [topic, "missing"] * 2]
    for child in children:
        child.start()
    for child in children:
        child.join(60)
    assert ([child.exitcode for child in children], len(texts(client, topic))) == ([0] * 4, 60)


def test_tls_and_api_keys(name, caplog):
    ready = json.loads(Path(os.environ["GOQUEUE_SECURE_READY"]).read_text())
    tls = ssl.create_default_context(cafile=ready["tlsCa"])
    key = Path(ready["keyFile"]).read_text()
    for api_key in (f"\ufeff{key}\r\n", lambda: key):
        with Client(ready["http"], tls=tls, api_key=api_key) as client:
            assert client.create_topic(name, exist_ok=True).name == name
    with Client(ready["http"], tls=tls, api_key="gqk_wrong") as client, pytest.raises(GoQueueError, match="UNAUTHENTICATED"):
        client.worker(name, group=name).run(print)
    assert "UNAUTHENTICATED" in caplog.text
    with Client(ready["http"], tls=ssl.create_default_context()) as client, pytest.raises(GoQueueError, match="CERTIFICATE_VERIFY_FAILED"):
        client.get_topic(name)


def test_a_producer_key_confirms_an_existing_queue_and_creates_none(name, tmp_path):
    ready = json.loads(Path(os.environ["GOQUEUE_SECURE_READY"]).read_text())
    admin = ["--server", ready["grpc"], "--tls-ca", ready["tlsCa"], "--key-file", ready["keyFile"]]
    for command in (["job", "create-queue", name], ["key", "create", name, "--role", "producer", "--write", tmp_path / "key"]):
        subprocess.run([Path(os.environ["GOQUEUE_BIN"], "goqueue"), *command, *admin], check=True, capture_output=True)
    with Client(ready["http"], tls=ssl.create_default_context(cafile=ready["tlsCa"]), api_key=(tmp_path / "key").read_text()) as client:
        client.create_queue(name)
        with pytest.raises(GoQueueError, match="PERMISSION_DENIED"):
            client.create_queue(name, group="other")
        with pytest.raises(GoQueueError, match="PERMISSION_DENIED"):
            client.create_queue(f"{name}-new")
