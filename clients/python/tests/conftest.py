"""The tests need a running broker at GOQUEUE_HTTP, and one started with `goqueue dev --secure -o json >FILE` at GOQUEUE_SECURE_READY."""

import os
import uuid

import goqueue
import pytest


@pytest.fixture(scope="session")
def url():
    return os.environ["GOQUEUE_HTTP"]


@pytest.fixture(scope="session")
def client(url):
    with goqueue.Client(url) as client:
        yield client


@pytest.fixture
def name():
    return f"test-{uuid.uuid4().hex}"


@pytest.fixture
def topic(client, name):
    return client.create_topic(name, partitions=1, max_attempts=2, retry_backoff_ms=10).name
