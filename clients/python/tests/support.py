import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager


def until(condition):
    deadline = time.monotonic() + 60
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.02)
    return result


@contextmanager
def running(client, topic, handler, group=None, **options):
    worker = client.worker(topic, group=group or topic, **options)
    with ThreadPoolExecutor(1) as pool:
        finished = pool.submit(worker.run, handler)
        try:
            yield worker
        finally:
            worker.stop()
            finished.result(60)


def lag(client, group):
    return sum(one.lag for one in client.describe_group(group))


def texts(client, topic, **options):
    return [one.text for one in client.read(topic, 0, **options)]
