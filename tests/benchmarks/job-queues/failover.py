"""The write gap over REST when the controller of a long-running cluster is killed."""

import contextlib
import http.client
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from brokers import GoQueue, call, retry

PARTITIONS = 3
TOPIC = "failover"


def write_gaps(cluster: GoQueue, kills: int) -> Iterator[float]:
    """Yields the longest gap of each kill in ms. The killed node restarts and rejoins before the next kill."""
    ports = cluster.http_ports
    for kill in range(kills):
        topic = f"{TOPIC}-{kill}"  # In a new topic, every node leads a partition.
        retry(lambda topic=topic: call(ports[0], "/v1/topics", {"name": topic, "partitions": PARTITIONS}))
        victim = int(call(ports[0], "/v1/admin/cluster")["controller"][1:])
        partitions = call(ports[0], f"/v1/admin/partitions?topic={topic}")["partitions"]
        if f"n{victim}" not in [partition["leader"] for partition in partitions]:
            raise RuntimeError("the controller leads no partition")

        killed, stop = threading.Event(), threading.Event()
        with ThreadPoolExecutor(PARTITIONS) as pool:
            port = ports[(victim + 1) % len(ports)]
            gaps = [pool.submit(longest_gap, port, topic, partition, killed, stop) for partition in range(PARTITIONS)]
            try:
                time.sleep(2)
                killed.set()
                cluster.nodes[victim].kill()
                time.sleep(1)
            finally:
                stop.set()
        yield max(gap.result() for gap in gaps) * 1000

        cluster.nodes[victim].wait()
        cluster.nodes[victim] = cluster.start_node(victim)
        retry(lambda victim=victim: call(ports[victim], "/ready"))
        retry(lambda victim=victim: require_in_sync(ports[victim]))


def require_in_sync(port: int) -> None:
    if any(len(partition["inSync"]) < len(partition["replicas"]) for partition in call(port, "/v1/admin/partitions")["partitions"]):
        raise OSError("a replica is not in sync")


def longest_gap(port: int, topic: str, partition: int, killed: threading.Event, stop: threading.Event) -> float:
    """Publishes one message at a time and retries failures. Returns the longest time between two successes after the kill."""
    body = f'{{"partition":{partition},"value":"{"x" * 1024}"}}'
    longest, last, has_succeeded = 0.0, time.monotonic(), False
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        while not (stop.is_set() and has_succeeded):
            connection.request("POST", f"/v1/topics/{topic}/publish", body, {"content-type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            now, has_succeeded = time.monotonic(), response.status < 300
            if has_succeeded:
                longest, last = max(longest, now - last) if killed.is_set() else 0, now
            elif now - last > 60:
                raise RuntimeError(f"writes did not resume: {text.decode()}")
            time.sleep(0.005)
    return longest
