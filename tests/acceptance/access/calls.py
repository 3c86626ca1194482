"""The same questions by grpcio. usage: calls.py HOST:PORT KEY-WITHOUT-RIGHTS KEY-OF-ACME KEY-OF-BETA"""

import sys

import grpc

sys.path.insert(0, "../grpc-python")
from protos import Stub, message

address, guest, acme, beta = sys.argv[1:]
M = lambda name: message("goqueue.v1." + name)
channel = grpc.insecure_channel(address)
broker = Stub(channel, "goqueue.v1.GoQueue")


def call(method, request, key=None):
    metadata = [("authorization", "Bearer " + key)] if key else []
    try:
        return getattr(broker, method)(request, timeout=20, metadata=metadata)
    except grpc.RpcError as refused:
        return refused.code(), dict(refused.trailing_metadata()).get("goqueue-error")


def same(seen, expected, what):
    if seen != expected:
        sys.exit(f"{what}: expected {expected!r}, saw {seen!r}")


unknown = (grpc.StatusCode.UNAUTHENTICATED, "UNAUTHENTICATED")
denied = (grpc.StatusCode.PERMISSION_DENIED, "PERMISSION_DENIED")
same(call("ListTopics", M("ListTopicsRequest")()), unknown, "no credential")
same(call("ListTopics", M("ListTopicsRequest")(), acme[:-4] + "AAAA"), unknown, "a wrong key")
same(call("GetTopic", M("GetTopicRequest")(name="orders"), guest), denied, "a topic that is there")
same(call("GetTopic", M("GetTopicRequest")(name="nobody"), guest), denied, "a topic that is not there")
same([topic.name for topic in call("ListTopics", M("ListTopicsRequest")(), guest).topics], [], "a list for who sees nothing")
for key, who in ((acme, b"acme"), (beta, b"beta")):
    same([topic.name for topic in call("ListTopics", M("ListTopicsRequest")(), key).topics], ["orders"], "topics of a tenant")
    same([stored.value for stored in call("Fetch", M("FetchRequest")(topic="orders"), key).messages], [who], "messages of a tenant")
