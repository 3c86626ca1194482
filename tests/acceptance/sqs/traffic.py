"""Sends and consumes messages with boto3 or botocore; see scenario.py. usage: traffic.py json|query QUEUE"""

import os
import sys
import time
from itertools import count

from sdk import connect, retry

sqs = connect(sys.argv[1])
url = retry(lambda: sqs.get_queue_url(QueueName=sys.argv[2]))["QueueUrl"]


def consume(wait_seconds: int) -> None:
    messages = retry(lambda: sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=wait_seconds)).get("Messages", [])
    for message in messages:
        print("done", message["Body"])
        retry(lambda: sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"]))


for number in count(1):
    if os.path.exists(os.environ["STOP_FILE"]):
        break
    retry(lambda: sqs.send_message(QueueUrl=url, MessageBody=str(number)))
    print("sent", number)
    consume(0)
    time.sleep(0.1)
print("stopped")
while True:
    consume(20)
