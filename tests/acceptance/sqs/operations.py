"""Calls every SQS operation and checks its result. usage: operations.py json|query"""

import hashlib
import json
import os
import sys
import time
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError
from sdk import connect

PROTOCOL = sys.argv[1]
TEXT = "<b>Gr\u00fc\u00dfe</b> &amp; \"1+1=2\" 100% \U0001f600\r\n"
ATTRIBUTES = {
    "text": {"DataType": "String", "StringValue": "<&> \u00e9"},
    "count": {"DataType": "Number.int", "StringValue": "42"},
    "bytes": {"DataType": "Binary", "BinaryValue": b"\x00\xff"},
}

sqs = connect(PROTOCOL)
called = set()
sqs.meta.events.register("before-call.sqs", lambda model, **_: called.add(model.name))


def error_of(call: Callable[[], object]) -> tuple[int, str]:
    try:
        call()
    except ClientError as error:
        return error.response["ResponseMetadata"]["HTTPStatusCode"], error.response["Error"]["Code"]
    raise AssertionError("the call succeeded")


def create(name: str, **attributes: str) -> str:
    return str(sqs.create_queue(QueueName=f"{PROTOCOL}-{name}", Attributes=attributes)["QueueUrl"])


def attribute(url: str, name: str) -> str:
    return str(sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["All"])["Attributes"].get(name, ""))


def receive(url: str, count: int) -> list[Any]:
    messages: list[Any] = []
    while len(messages) < count:
        options = {"AttributeNames": ["All"], "MessageAttributeNames": ["All"], "MaxNumberOfMessages": count - len(messages)}
        messages += sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20, VisibilityTimeout=600, **options)["Messages"]
    return messages


def succeeded(response: Any) -> int:
    assert not response.get("Failed"), response
    return len(response["Successful"])


def check_queues(url: str) -> None:
    assert sqs.get_queue_url(QueueName=f"{PROTOCOL}-work")["QueueUrl"] == url
    assert sqs.list_queues(QueueNamePrefix=f"{PROTOCOL}-w")["QueueUrls"] == [url]
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"VisibilityTimeout": "45"})
    assert attribute(url, "VisibilityTimeout") == "45"
    assert error_of(lambda: create("work", VisibilityTimeout="46")) == (400, "QueueAlreadyExists")
    sqs.tag_queue(QueueUrl=url, Tags={"team": "a & b", "old": "x"})
    sqs.untag_queue(QueueUrl=url, TagKeys=["old"])
    assert sqs.list_queue_tags(QueueUrl=url)["Tags"] == {"team": "a & b"}
    sqs.add_permission(QueueUrl=url, Label="senders", AWSAccountIds=["111111111111"], Actions=["SendMessage"])
    assert "senders" in attribute(url, "Policy")
    sqs.remove_permission(QueueUrl=url, Label="senders")
    assert "senders" not in attribute(url, "Policy")


def check_single_messages(url: str) -> None:
    sent = sqs.send_message(QueueUrl=url, MessageBody=TEXT, MessageAttributes=ATTRIBUTES)
    (first,) = receive(url, 1)
    assert (first["MessageId"], first["Body"], first["MessageAttributes"]) == (sent["MessageId"], TEXT, ATTRIBUTES), first
    assert first["MD5OfBody"] == sent["MD5OfMessageBody"] == hashlib.md5(TEXT.encode()).hexdigest()
    assert first["MD5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]
    sqs.change_message_visibility(QueueUrl=url, ReceiptHandle=first["ReceiptHandle"], VisibilityTimeout=0)
    (second,) = receive(url, 1)
    assert second["Attributes"]["ApproximateReceiveCount"] == "2", second
    sqs.delete_message(QueueUrl=url, ReceiptHandle=second["ReceiptHandle"])
    assert error_of(lambda: sqs.delete_message(QueueUrl=url, ReceiptHandle="invalid"))[1] == "ReceiptHandleIsInvalid"


def check_batches(url: str) -> None:
    def handles(**fields: int) -> list[dict[str, object]]:
        return [{"Id": message["Body"], "ReceiptHandle": message["ReceiptHandle"], **fields} for message in receive(url, 10)]

    assert succeeded(sqs.send_message_batch(QueueUrl=url, Entries=[{"Id": f"m{i}", "MessageBody": f"m{i}"} for i in range(10)])) == 10
    assert succeeded(sqs.change_message_visibility_batch(QueueUrl=url, Entries=handles(VisibilityTimeout=0))) == 10
    assert succeeded(sqs.delete_message_batch(QueueUrl=url, Entries=handles())) == 10
    sqs.send_message(QueueUrl=url, MessageBody="purged")
    sqs.purge_queue(QueueUrl=url)
    assert "Messages" not in sqs.receive_message(QueueUrl=url)


def check_dead_letters(url: str) -> None:
    dead = create("dead")
    arn = attribute(dead, "QueueArn")
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"RedrivePolicy": json.dumps({"deadLetterTargetArn": arn, "maxReceiveCount": 1})})
    assert sqs.list_dead_letter_source_queues(QueueUrl=dead)["queueUrls"] == [url]
    sent = [sqs.send_message(QueueUrl=url, MessageBody="poison")["MessageId"] for _ in range(2)]
    for queue in (url, dead):
        messages = receive(queue, 2)
        assert {message["MessageId"] for message in messages} == set(sent), messages
        for message in messages:
            sqs.change_message_visibility(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=0)
    if "StartMessageMoveTask" not in sqs.meta.service_model.operation_names:  # Debian's botocore is older than move tasks
        return

    task = sqs.start_message_move_task(SourceArn=arn)["TaskHandle"]
    assert {message["Body"] for message in receive(url, 2)} == {"poison"}
    deadline = time.monotonic() + 60
    while (status := sqs.list_message_move_tasks(SourceArn=arn)["Results"][0]["Status"]) != "COMPLETED":
        assert time.monotonic() < deadline, status
        time.sleep(0.1)
    assert error_of(lambda: sqs.cancel_message_move_task(TaskHandle=task))[0] in (400, 404), "a completed task was cancelled"


def check_signatures() -> None:
    key = os.environ["AWS_ACCESS_KEY_ID"]
    assert error_of(connect(PROTOCOL, aws_access_key_id=key, aws_secret_access_key="wrong").list_queues) == (403, "SignatureDoesNotMatch")


work = create("work")
for check in (check_queues, check_single_messages, check_batches, check_dead_letters):
    check(work)
check_signatures()
sqs.delete_queue(QueueUrl=work)
assert error_of(lambda: sqs.get_queue_url(QueueName=f"{PROTOCOL}-work")) == (400, "AWS.SimpleQueueService.NonExistentQueue")
assert called == set(sqs.meta.service_model.operation_names), set(sqs.meta.service_model.operation_names) - called
