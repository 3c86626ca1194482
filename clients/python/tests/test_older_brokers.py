import httpx
import pytest

from goqueue import GoQueueError
from goqueue._operations.job_queues import create_queue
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
        try:
            request = operation.send(httpx.Response(200, json=node if request.url.path == "/v1/session" else {"formatLevel": level}))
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


def test_an_unknown_job_route_names_the_version():
    operation = Session("localhost", None, None, 5).call("GET", "/v1/groups/g/jobs")
    next(operation)
    problem = {"code": "MALFORMED_REQUEST", "detail": "no endpoint exists at this path", "retriable": False}
    with pytest.raises(GoQueueError, match=r"MALFORMED_REQUEST: .* needs GoQueue 0\.2\.0"):
        operation.send(httpx.Response(404, json=problem))
