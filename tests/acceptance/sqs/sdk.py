"""Creates Python SQS clients. The current boto3 uses the JSON protocol, and Debian 12's botocore uses the Query protocol."""

import os
import time
from collections.abc import Callable
from typing import Any

import botocore.session
from botocore.exceptions import ClientError, ConnectionError, HTTPClientError


def connect(protocol: str, **credentials: str) -> Any:
    if protocol == "json":
        import boto3

        create = boto3.client
    else:
        create = botocore.session.get_session().create_client
    sqs = create("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"], **credentials)
    assert sqs.meta.service_model.protocol == protocol, f"botocore {botocore.__version__} does not use the {protocol} protocol"
    return sqs


def retry(call: Callable[[], Any]) -> Any:
    """Continues after the SDK's own retries, which a failover can outlast. Only unavailability is retried."""
    deadline = time.monotonic() + 90
    while True:
        try:
            return call()
        except (ClientError, ConnectionError, HTTPClientError) as error:
            is_unavailable = not isinstance(error, ClientError) or error.response["ResponseMetadata"]["HTTPStatusCode"] == 503
            if not is_unavailable or time.monotonic() > deadline:
                raise
            time.sleep(0.1)
