"""Samples the resources of the nodes, and decides whether one of them keeps growing."""
import collections
import http.client
import statistics
import threading
import time

from cluster import MEMORY_LIMIT, NODES

# The metric of each resource, and the growth that is noise: this amount plus a tenth.
RESOURCES = {
    "process_resident_memory_bytes": 16 << 20,
    "dotnet_gc_heap_bytes": 16 << 20,
    "process_open_fds": 20,
    "process_threads": 10,
    "metadata_snapshot_bytes": 32 << 10,
}
# The metadata remembers this many deleted topics. An hour of churn does not reach the limit.
REMEMBERED_DELETIONS, BYTES_PER_DELETION = 10_000, 24


class Growth:
    def __init__(self, cluster):
        self.cluster, self.began = cluster, time.monotonic()
        self.samples = collections.defaultdict(list)
        threading.Thread(target=self.sample, daemon=True).start()

    def sample(self):
        with open(self.cluster.work / "samples.tsv", "w", buffering=1) as table:
            print("seconds", "node", *RESOURCES, sep="\t", file=table)
            while True:
                for node in NODES:
                    try:
                        values = self.cluster.metrics(node) | self.snapshot_size(node)
                    except (OSError, http.client.HTTPException):
                        continue  # a fault has stopped the node
                    now = time.monotonic() - self.began
                    print(round(now), node, *(round(values.get(name, 0)) for name in RESOURCES), sep="\t", file=table)
                    for name in RESOURCES.keys() & values.keys():
                        self.samples[node, name].append((now, values[name]))
                time.sleep(10)

    def snapshot_size(self, node):
        snapshots = sorted((self.cluster.work / node / "metadata").glob("snapshot-" + "[0-9]" * 20))
        return {"metadata_snapshot_bytes": snapshots[-1].stat().st_size} if snapshots else {}

    def judge(self, node, deleted_topics):
        """Returns a line for each resource of a node that never restarted, and the problems.

        Caches fill in the first third of the run. The medians of the other two thirds are compared, because the trials add
        connections for a while, and a fault can move the workers to other nodes for a while.
        """
        third = (time.monotonic() - self.began) / 3
        lines, problems = [], []
        for name, noise in RESOURCES.items():
            if name == "metadata_snapshot_bytes":  # the compared snapshots are at most half of the run apart
                noise += BYTES_PER_DELETION * min(deleted_topics // 2, REMEMBERED_DELETIONS)
            middle, last = ([value for at, value in self.samples[node, name] if i * third <= at < (i + 1) * third] for i in (1, 2))
            if not middle or not last:
                problems.append(f"{name} of {node} has too few samples; run for longer")
                continue
            before, after = statistics.median(middle), statistics.median(last)
            lines.append(f"{node} {name}: {before:.0f}, then {after:.0f}; peak {max(middle + last):.0f}")
            if after > before * 1.1 + noise:
                problems.append(f"{name} of {node} keeps growing")
        for one in NODES:
            if any(value > MEMORY_LIMIT for _, value in self.samples[one, "process_resident_memory_bytes"]):
                problems.append(f"{one} exceeded {MEMORY_LIMIT >> 20} MiB")
        return lines, problems
