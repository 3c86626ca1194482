import json

import httpx
import pytest
from goqueue import OutgoingMessage
from support import lag, running, until


@pytest.fixture
def requests(monkeypatch):
    """Records the workers' settlements. A test can set `change` to alter the polls that carry acknowledgements."""

    class Requests(list):
        change = None

    seen, send = Requests(), httpx.AsyncClient.send

    async def record(http, request):
        body = json.loads(request.content or "{}")
        if request.url.path.endswith("/ack"):
            seen.append("ack")
        elif "ackReceipts" in body:
            seen.append("poll")
            if seen.change:
                request = httpx.Request("POST", request.url, json=seen.change(body), extensions=request.extensions)
        return await send(http, request)

    monkeypatch.setattr(httpx.AsyncClient, "send", record)
    return seen


def work(client, topic, **options):
    client.publish_batch(topic, map(OutgoingMessage, range(3)))
    handled = []
    with running(client, topic, handled.append, concurrency=1, **options):
        until(lambda: len(handled) == 3 and lag(client, topic) == 0)


def test_polls_carry_the_acknowledgements(client, topic, requests):
    work(client, topic, prefetch=0)
    assert requests == ["poll"] * 3


def test_a_broker_that_rejects_the_field_gets_separate_acknowledgements(client, topic, requests, caplog):
    requests.change = lambda body: body | {"unknownField": 1}
    work(client, topic)
    assert (requests.count("poll"), set(requests[1:])) == (1, {"ack"})
    assert "Cannot settle" not in caplog.text


def test_a_carried_acknowledgement_that_fails_is_reported(client, url, topic, requests, caplog):
    def acknowledge_twice(body):
        httpx.post(f"http://{url.removeprefix('http://')}/v1/groups/{topic}/ack", json={"receipts": body["ackReceipts"]})
        return body

    requests.change = acknowledge_twice
    work(client, topic, prefetch=0)
    assert caplog.text.count("UNKNOWN_RECEIPT") == 3
