import json
from typing import Any

import httpx
import pytest

from goqueue import GoQueueError
from goqueue._operations.groups import declare_group
from goqueue._operations.job_queues import create_queue
from goqueue._operations.jobs import cancel_jobs, get_job, list_jobs
from goqueue._operations.publishing import publish
from goqueue._session import Session

OPERATIONS = [
    lambda session: create_queue(session, "orders"),
    lambda session: publish(session, "orders", "x", message_id="a", unique=True),
    lambda session: session.call("POST", "/v1/groups/g/ack", {"result": "1"}),
]


def run(operation, node, level, sent):
    request = next(operation)
    while True:
        sent.append(request.method)
        response = httpx.Response(200, json=node if request.url.path == "/v1/session" else {"formatLevel": level})
        if request.url.path == "/v1/topics/orders":
            response = httpx.Response(404, json={"code": "UNKNOWN_TOPIC", "detail": "no such topic", "retriable": False})
        try:
            request = operation.send(response)
        except StopIteration:
            return


@pytest.mark.parametrize("operation", OPERATIONS)
@pytest.mark.parametrize(
    "node", [{"version": "0.3.0", "formatLevel": 3}, {"version": "0.3.0", "cluster": ["describe"]}, {"version": "0.2.0", "cluster": []}]
)
def test_a_cluster_at_level_3_gets_no_request_that_needs_level_4(operation, node):
    sent = []
    with pytest.raises(GoQueueError, match=r"INVALID_ARGUMENT: .* needs GoQueue 0\.3\.0"):
        run(operation(Session("localhost", None, None, 5)), node, 3, sent)
    assert set(sent) == {"GET"}


@pytest.mark.parametrize("node", [{"version": "0.3.0", "formatLevel": 4}, {"version": "0.3.0", "cluster": []}])
def test_a_cluster_at_level_4_is_asked_once(node):
    session, sent = Session("localhost", None, None, 5), []
    for _ in range(2):
        run(OPERATIONS[2](session), node, 4, sent)
    assert sent == ["GET", "POST", "POST"]


@pytest.mark.parametrize("option", ["merge", "observer", "job_queue"])
def test_a_cluster_at_level_4_gets_no_declaration_that_needs_level_5(option: str) -> None:
    options: dict[str, Any] = {option: True}
    sent: list[str] = []
    with pytest.raises(GoQueueError, match=r"INVALID_ARGUMENT: .* needs GoQueue 0\.4\.0"):
        run(declare_group(Session("localhost", None, None, 5), "g", "t", **options), {"version": "0.4.0", "formatLevel": 4}, 4, sent)
    assert set(sent) == {"GET"}


@pytest.mark.parametrize(("level", "mark"), [(4, None), (5, True)])
def test_a_queue_is_marked_only_from_level_5_and_an_existing_topic_is_not_created(level: int, mark: bool | None) -> None:
    operation = create_queue(Session("localhost", None, None, 5), "orders")
    body = {"version": "0.4.0", "formatLevel": level, "name": "orders", "partitions": [], "settings": {"jobHistoryMs": 1}}
    request = next(operation)
    while isinstance(request, httpx.Request) and request.method == "GET":
        request = operation.send(httpx.Response(200, json=body))
    assert isinstance(request, httpx.Request)
    assert (request.url.path, json.loads(request.content)["settings"].get("jobQueue")) == ("/v1/groups", mark)


def test_a_cluster_at_level_4_gets_no_run_id() -> None:
    session, run_id = Session("localhost", None, None, 5), "0000000000000001"
    for operation in (
        get_job(session, "g", "t", message_id="a", run_id=run_id),
        cancel_jobs(session, "g", "t", message_ids=["a"], run_id=run_id),
    ):
        with pytest.raises(GoQueueError, match=r"a run id needs GoQueue 0\.4\.0"):
            run(operation, {"version": "0.4.0", "formatLevel": 4}, 4, [])


def test_a_cluster_at_level_5_gets_no_replacing_job_and_no_new_list_option() -> None:
    session = Session("localhost", None, None, 5)
    for operation in (
        publish(session, "t", "x", message_id="a", replace=True),
        list_jobs(session, "g", "dead", type="a"),
        list_jobs(session, "g", "dead", newest_first=True),
        cancel_jobs(session, "g", "t", state="waiting", type="a"),
    ):
        with pytest.raises(GoQueueError, match=r"needs GoQueue 0\.5\.0"):
            run(operation, {"version": "0.5.0", "formatLevel": 5}, 5, [])


def test_an_unknown_job_route_names_the_version():
    operation = Session("localhost", None, None, 5).call("GET", "/v1/groups/g/jobs")
    next(operation)
    problem = {"code": "MALFORMED_REQUEST", "detail": "no endpoint exists at this path", "retriable": False}
    with pytest.raises(GoQueueError, match=r"MALFORMED_REQUEST: .* needs GoQueue 0\.2\.0"):
        operation.send(httpx.Response(404, json=problem))
