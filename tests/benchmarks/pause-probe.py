#!/usr/bin/env python3
"""Measures how late the machine wakes an idle process that is due every 2 ms. Prints one JSON object. usage: pause-probe.py SECONDS"""

import json
import sys
import time

INTERVAL = 0.002

start = time.perf_counter()
late = []
for tick in range(1, int(float(sys.argv[1]) / INTERVAL)):
    due = start + tick * INTERVAL
    time.sleep(max(0, due - time.perf_counter()))
    late.append((time.perf_counter() - due) * 1000)
late.sort()
print(json.dumps({"p99Ms": round(late[len(late) * 99 // 100], 1), "maxMs": round(late[-1], 1)}))
