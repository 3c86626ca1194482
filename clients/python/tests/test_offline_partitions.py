import asyncio
import json
from typing import Any

import httpx
import pytest

from goqueue import GoQueueError, OutgoingMessage
from goqueue._operations.dead_letters import peek_dead_letters
from goqueue._operations.groups import describe_group
from goqueue._operations.jobs import list_jobs
from goqueue._operations.publishing import publish, publish_batch
from goqueue._operations.schedules import list_schedules
from goqueue._session import Operation, Session
from goqueue._transport import AsyncTransport

STORED = {"partition": 1, "offset": 0}


def problem(code: str) -> dict[str, Any]:
    return {"code": code, "detail": "", "retriable": True}


def run(operation: Operation[Any], responses: list[dict[str, Any]]) -> tuple[list[Any], int, Any]:
    """Returns the request bodies, the number of backoffs and the result."""
    sent, backoffs = [], 0
    step = next(operation)
    try:
        while True:
            if isinstance(step, float):
                backoffs += 1
                step = next(operation)
            else:
                sent.append(json.loads(step.content or "null"))
                response = responses.pop(0)
                step = operation.send(httpx.Response(503 if "code" in response else 200, json=response))
    except StopIteration as end:
        return sent, backoffs, end.value


def session() -> Session:
    return Session("localhost", None, None, 60)


def test_a_rejected_keyless_message_gets_a_new_id_without_a_backoff() -> None:
    sent, backoffs, result = run(publish(session(), "orders", "x"), [problem("NOT_LEADER"), problem("NOT_ENOUGH_REPLICAS"), STORED])
    assert len({body["messageId"] for body in sent}) == 3
    assert (backoffs, result.message_id) == (0, sent[-1]["messageId"])


@pytest.mark.parametrize("options", [{"key": "k"}, {"key": b"\xff"}, {"message_id": "a"}, {"partition": 0}, {"schedule_key": "s"}])
def test_a_message_with_a_fixed_partition_keeps_its_id(options: dict[str, Any]) -> None:
    sent, backoffs, _ = run(publish(session(), "orders", "x", **options), [problem("NOT_LEADER"), STORED])
    assert (sent[1], backoffs) == (sent[0], 1)


def test_a_message_keeps_its_id_after_an_unknown_outcome() -> None:
    sent, _, _ = run(publish(session(), "orders", "x"), [problem("OUTCOME_UNKNOWN"), problem("NOT_LEADER"), STORED])
    assert len({body["messageId"] for body in sent}) == 1


@pytest.mark.parametrize(("before", "is_renewed"), [([], True), ([problem("TIMEOUT")], False)])
def test_a_batch_renews_only_the_ids_that_no_attempt_can_have_stored(before: list[dict[str, Any]], is_renewed: bool) -> None:
    partial = {"results": [STORED, {"error": problem("NOT_LEADER")}]}
    operation = publish_batch(session(), "orders", [OutgoingMessage("a"), OutgoingMessage("b")])
    sent, _, results = run(operation, [*before, partial, {"results": [STORED]}])
    [retried] = sent[-1]["messages"]
    assert (retried["messageId"] != sent[0]["messages"][1]["messageId"]) == is_renewed
    assert [one.message_id for one in results] == [sent[0]["messages"][0]["messageId"], retried["messageId"]]


def test_a_list_that_lacks_a_partition_says_so() -> None:
    partial = {"schedules": [], "jobs": [], "formatLevel": 99, "version": "9.0.0", "unavailable": [{"topic": "orders", "partition": 2}]}
    with pytest.raises(GoQueueError, match=r"NOT_LEADER: .* partition 2"):
        run(list_schedules(session(), "orders"), [partial] * 2)
    assert run(list_schedules(session(), "orders", allow_partial=True), [partial] * 2)[2] == []
    assert run(list_jobs(session(), "workers", "waiting"), [partial] * 2)[2].unavailable == (("orders", 2),)


def test_a_blocked_connection_pool_is_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    scope = Session("localhost", None, None, 5)
    transport = AsyncTransport(scope)
    blocked = transport.http

    async def send(http: httpx.AsyncClient, _: httpx.Request) -> httpx.Response:
        if http is blocked:
            raise httpx.PoolTimeout("")
        return httpx.Response(200, json=STORED)

    monkeypatch.setattr(httpx.AsyncClient, "send", send)
    assert asyncio.run(transport.run(scope.call("GET", "/v1/topics"))) == STORED


def test_a_partial_description_names_the_offline_partition_and_a_partial_peek_omits_it() -> None:
    position = {"topic": "orders.dlq", "lag": 0, "inFlight": 0}
    group = {"partitions": [position | {"partition": 0, "error": "offline"}, position | {"partition": 1}]}
    described = run(describe_group(session(), "orders.dlq", allow_partial=True), [group])[2]
    assert [one.error for one in described] == ["offline", None]

    topic = {"name": "orders.dlq", "settings": {}, "partitions": [{"partition": 0}, {"partition": 1, "leader": "n1"}]}
    letter = {"partition": 1, "offset": 0, "timestamp": 0, "value": "x", "headers": {}, "priority": "normal"}
    page = {"messages": [letter], "nextOffset": 1, "highWatermark": 1, "topicId": "a"}
    found = run(peek_dead_letters(session(), "orders", allow_partial=True), [topic, group, topic, {"logStartOffset": 0}, page])[2]
    assert [(one.partition, one.offset) for one in found] == [(1, 0)]
