#!/usr/bin/env python3
"""How fast the disk itself is, without any of our code: 4 KiB appended and fdatasync'ed, one after the other, for a few seconds.
With EVERY, one is due every so many milliseconds and counts from then on, as a message does that comes while the machine stands still. Ends early when told to.

usage: flush-probe.py FOLDER [SECONDS [EVERY]]      prints one JSON object
"""
import json
import os
import signal
import sys
import tempfile
import time

seconds = float(sys.argv[2]) if len(sys.argv) > 2 else 5
every = float(sys.argv[3]) / 1000 if len(sys.argv) > 3 else 0
block = os.urandom(4096)
took = []
told = []
signal.signal(signal.SIGTERM, lambda *_: told.append(True))
with tempfile.NamedTemporaryFile(dir=sys.argv[1]) as file:
    begin = due = time.perf_counter()
    while time.perf_counter() - begin < seconds and not told:
        due += every
        time.sleep(max(0, due - time.perf_counter()) if every else 0)
        start = due if every else time.perf_counter()
        os.write(file.fileno(), block)
        os.fdatasync(file.fileno())
        took.append((time.perf_counter() - start) * 1000)
took.sort()
print(json.dumps({
    "flushes": len(took),
    "perSecond": round(len(took) / (time.perf_counter() - begin)),
    "p50Ms": round(took[len(took) // 2], 3),
    "p99Ms": round(took[len(took) * 99 // 100], 3),
    "maxMs": round(took[-1], 3),
}))
