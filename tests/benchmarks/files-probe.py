#!/usr/bin/env python3
"""What the system alone takes when messages are spread over many files, without any of our code: BYTES are written past the page cache into each of FILES reserved files in turn, for three seconds with an
fdatasync of each, and three with one syncfs for all. Linux only.

usage: files-probe.py FOLDER FILES BYTES      prints one JSON object: microseconds of processor time for each write
"""
import ctypes
import json
import mmap
import os
import sys
import tempfile
import time

count, size = int(sys.argv[2]), -(-int(sys.argv[3]) // 4096) * 4096
block = mmap.mmap(-1, size)
block.write(os.urandom(size))
libc = ctypes.CDLL(None)


def spent(files, flushes_each):
    begin, used, rounds = time.perf_counter(), time.process_time(), 0
    while time.perf_counter() - begin < 3:
        for file in files:
            os.write(file, block)
            if flushes_each:
                os.fdatasync(file)
        if not flushes_each:
            libc.syncfs(files[0])
        rounds += 1
    return round((time.process_time() - used) * 1e6 / rounds / len(files))


with tempfile.TemporaryDirectory(dir=sys.argv[1]) as folder:
    opened = [os.open(f"{folder}/{i}", os.O_CREAT | os.O_WRONLY | os.O_DIRECT) for i in range(count)]
    for one in opened:
        os.posix_fallocate(one, 0, 100 * size)
    print(json.dumps({"flushEach": spent(opened, True), "flushAll": spent(opened, False)}))
