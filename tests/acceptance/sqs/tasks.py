"""The Celery application, and its producer when it runs as a program; see scenario.py."""

import os
import time
from itertools import count

from celery import Celery
from sdk import retry

app = Celery("tasks", broker=os.environ["AWS_ENDPOINT_URL"].replace("http://", "sqs://"))
app.conf.broker_transport_options = {"region": "us-east-1", "is_secure": False}
app.conf.task_acks_late = True
app.conf.worker_redirect_stdouts = False


@app.task(name="record")
def record(number: int) -> None:
    os.write(1, f"done {number}\n".encode())  # one write, because several processes share the output


if __name__ == "__main__":
    for number in count(1):
        if os.path.exists(os.environ["STOP_FILE"]):
            break
        retry(lambda: record.delay(number))
        os.write(1, f"sent {number}\n".encode())
        time.sleep(0.1)
    os.write(1, b"stopped\n")
