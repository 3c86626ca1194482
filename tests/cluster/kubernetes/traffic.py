"""Runs in a pod. Publishes numbered messages through the Service over REST, gRPC and Kafka, and runs a worker.

Its log is the ledger, with the lines `acknowledged VALUE` and `processed VALUE`. The publishers stop when /tmp/stop exists.
"""

import itertools
import os
import subprocess
import threading
import time
from pathlib import Path

import confluent_kafka
import goqueue

SERVICE = os.environ["SERVICE"]
KEY, CA = Path("/secrets/key").read_text().strip(), "/secrets/ca.pem"
CONNECTION = f"Http=https://{SERVICE}:8080;ApiKeyFile=/secrets/key;TlsCa={CA}"
CLI = ["/opt/goqueue/goqueue", "--server", f"https://{SERVICE}:9000", "--key-file", "/secrets/key", "--tls-ca", CA]
stopping = threading.Event()


def record(event, value):
    os.write(1, f"{event} {value}\n".encode())


def numbers(pause):
    return itertools.takewhile(lambda _: not stopping.wait(pause), itertools.count())


def publish_rest():
    with goqueue.Client(CONNECTION) as client:
        for number in numbers(0.1):
            try:
                client.publish("orders", f"rest-{number}")
                record("acknowledged", f"rest-{number}")
            except goqueue.GoQueueError as error:
                record("failed", f"rest-{number}: {error}")


def publish_grpc():
    for number in numbers(3):
        values = [f"grpc-{number}-{index}" for index in range(20)]
        result = subprocess.run([*CLI, "produce", "orders"], input="\n".join(values), text=True, capture_output=True, check=False)
        for value in values:
            record("failed" if result.returncode else "acknowledged", value)


def publish_kafka():
    security = {"security.protocol": "SASL_SSL", "ssl.ca.location": CA, "sasl.mechanism": "PLAIN", "sasl.username": "traffic"}
    producer = confluent_kafka.Producer(
        security | {"sasl.password": KEY, "bootstrap.servers": f"{SERVICE}:9092", "enable.idempotence": True, "log_level": 0}
    )

    def report(error, message):
        record("failed" if error else "acknowledged", message.value().decode())

    for number in numbers(0.1):
        producer.produce("orders", f"kafka-{number}", on_delivery=report)
        producer.poll(0)
    producer.flush()


def await_stop(publishers):
    while not os.path.exists("/tmp/stop"):
        time.sleep(1)
    stopping.set()
    for publisher in publishers:
        publisher.join()
    record("stopped", time.time())


def exit_on_error(failure):
    threading.__excepthook__(failure)
    os._exit(1)


def main():
    threading.excepthook = exit_on_error
    publishers = [threading.Thread(target=publish, daemon=True) for publish in (publish_rest, publish_grpc, publish_kafka)]
    for thread in (*publishers, threading.Thread(target=await_stop, args=(publishers,), daemon=True)):
        thread.start()
    with goqueue.Client(CONNECTION) as client:
        client.worker("orders", group="workers", concurrency=4).run(lambda message: record("processed", message.text))


main()
