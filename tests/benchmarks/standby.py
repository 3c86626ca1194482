"""The section `standby` of tests/benchmarks/run. Prints Markdown table rows.

usage: standby.py [switch | size | idle]...
"""

import contextlib
import os
import statistics
import subprocess
import sys
import time
import urllib.request
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from nodes import BIN, wait
from regions import Region, two_regions
from store_proxy import store_proxy

PARTITIONS, RATE = 100, 5000
SIZE_MIB = int(os.environ.get("BENCH_STANDBY_MIB", "10240"))
NODES = int(os.environ.get("BENCH_STANDBY_NODES", "1"))
SECONDS = 6 * int(os.environ.get("BENCH_SECONDS", "10"))
LOAD = f"{PARTITIONS} partitions, {RATE:,} messages of 1 KiB per second"


def row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def command(region: Region, line: str) -> list[str]:
    return [f"{BIN}/goqueue", "--server", f"127.0.0.1:{region.nodes[0].ports['grpc']}", *line.split()]


def goqueue(region: Region, line: str) -> None:
    subprocess.run(command(region, line), stdout=subprocess.DEVNULL, check=True)


def follow(east: Region, west: Region) -> None:
    goqueue(east, f"topic create bulk --partitions {PARTITIONS}")
    goqueue(east, "backup create")
    goqueue(west, f"backup restore --from {east.url} --follow")


def catch_up(west: Region) -> None:
    now, deadline = time.time() * 1000, time.monotonic() + 1800
    while (status := west.status())["lastCompleteMs"] < now or status["warnings"] or status["problems"]:
        assert time.monotonic() < deadline, status
        time.sleep(1)


@contextlib.contextmanager
def load(east: Region, west: Region) -> Iterator[None]:
    line = f"bench produce --topic bulk --rate {RATE} --duration 1h --linger 200ms"
    with subprocess.Popen(command(east, line), stdout=subprocess.DEVNULL) as producer:
        try:
            time.sleep(SECONDS / 2)  # the runtime optimizes its code
            catch_up(west)
            yield
        finally:
            producer.kill()


def accepts(region: Region, partition: int) -> bool:
    return region.nodes[0].call("POST", "/v1/topics/bulk/publish", {"partition": partition, "value": "probe"})[0] // 100 == 2


def promote(west: Region) -> float:
    """Returns the seconds until every partition accepts a message."""
    started = time.monotonic()
    goqueue(west, "backup promote")
    with ThreadPoolExecutor(10) as pool:
        list(pool.map(lambda index: wait("the partition is writable", lambda: accepts(west, index)), range(PARTITIONS)))
    return time.monotonic() - started


def metric(region: Region, name: str) -> float:
    total = 0.0
    for node in region.nodes:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.ports['metrics']}/metrics") as response:
            total += sum(float(line.split()[-1]) for line in response.read().decode().splitlines() if line.startswith(f"goqueue_{name}"))
    return total


def switch() -> None:
    with two_regions(NODES) as (east, west):
        follow(east, west)
        with load(east, west):
            lags, started, stored = [], time.monotonic(), metric(east, "storage_size_bytes")
            while time.monotonic() - started < SECONDS:
                lags.append(west.status().get("lagMs", float("inf")) / 1000)
                time.sleep(0.2)
            reached = (metric(east, "storage_size_bytes") - stored) / len(east.nodes) / (time.monotonic() - started)
            writable = time.monotonic()
            with subprocess.Popen(command(east, "cluster freeze"), stdout=subprocess.DEVNULL) as freeze:
                while freeze.poll() is None and accepts(east, 0):
                    writable = time.monotonic()
                    time.sleep(0.05)
        promote(west)
        pause = time.monotonic() - writable
    conditions = f"nodes per region: {NODES}, {LOAD} ({reached / 1e6:.1f} MB/s stored)"
    row("writes that a forced promotion loses", f"{statistics.median(lags):.1f} s, at most {max(lags):.1f} s", "5 s", conditions)
    row("write pause of a planned switch", f"{pause:.1f} s", "15 s", conditions)


def size() -> None:
    seconds = []
    for mebibytes in (SIZE_MIB // 10, SIZE_MIB):
        with two_regions(size=1) as (east, west):
            follow(east, west)
            goqueue(east, f"bench produce --topic bulk --messages {mebibytes * 1024} --warm-up 0s")
            catch_up(west)
            with load(east, west):
                goqueue(east, "cluster freeze")
            seconds.append(promote(west))
            if mebibytes < SIZE_MIB:
                restore_cold(west)
    figures = f"{seconds[1] / seconds[0]:.2f} ({seconds[1]:.1f} s, {seconds[0]:.1f} s)"
    row(f"promotion with {SIZE_MIB} MiB, relative to a tenth", figures, "1.5", f"one node per region, {LOAD}")


def idle() -> None:
    """Prices the requests as Amazon S3 does: 5 dollars per million puts and listings, and 0.40 dollars per million reads."""
    counts: list[Counter[str]] = [Counter(), Counter()]
    with two_regions(NODES) as regions, contextlib.ExitStack() as proxies:
        for region, seen in zip(regions, counts):
            for store in (one.s3.port for one in regions):
                port = proxies.enter_context(store_proxy(store, 0, seen))
                for node in region.nodes:
                    node.options = [option.replace(f"127.0.0.1:{store}", f"127.0.0.1:{port}") for option in node.options]
            region.rebuild()
        follow(*regions)
        goqueue(regions[0], "bench produce --topic bulk --messages 40000 --warm-up 0s")
        time.sleep(2 * SECONDS)  # retention begins
        before = [seen.copy() for seen in counts]
        time.sleep(3 * SECONDS)
        months = [{kind: count * 30 * 86400 / (3 * SECONDS) for kind, count in (seen - old).items()} for seen, old in zip(counts, before)]
    for name, target, month in zip(("primary", "standby"), ("$40", "$30"), months):
        writes, reads = (month["PUT"] + month["LIST"]) / 1e6, month["GET"] / 1e6
        figures = f"${5 * writes + 0.4 * reads:.0f}: {writes:.1f} million puts and listings, {reads:.1f} million reads, {month['bytes'] / 1e9:.0f} GB"
        row(f"a month of an idle {name}", figures, target, f"nodes per region: {NODES}, 40 MB in {PARTITIONS} partitions")


def restore_cold(region: Region) -> None:
    region.nodes[0].options = [option.replace("backup.interval=1s", "backup.interval=0s") for option in region.nodes[0].options]
    region.rebuild()
    goqueue(region, "backup restore --take-over")
    ratio = metric(region, "tiering_downloaded_bytes") / metric(region, "storage_size_bytes")
    row("bytes downloaded per restored byte", f"{ratio:.2f}", "1", f"a cold restore of one node with {PARTITIONS} partitions")


if __name__ == "__main__":
    parts = {part.__name__: part for part in (switch, size, idle)}
    for name in sys.argv[1:] or parts:
        parts[name]()
