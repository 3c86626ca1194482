"""A proxy in front of a local S3 server."""

import contextlib
import socket
import socketserver
import threading
import time
from collections import Counter
from collections.abc import Iterator


@contextlib.contextmanager
def store_proxy(target: int, latency: float, counts: Counter[str] | None = None) -> Iterator[int]:
    """Yields the port of a loopback proxy that delays every request, and counts the requests and the downloaded bytes."""
    seen: Counter[str] = Counter() if counts is None else counts

    def copy(source: socket.socket, sink: socket.socket, is_response: bool) -> None:
        buffer = memoryview(bytearray(1 << 20))
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while count := source.recv_into(buffer):
                line = bytes(buffer[: min(count, 1024)]).split(b"\r")[0]
                if is_response:
                    seen["bytes"] += count
                elif line.startswith((b"GET /", b"PUT /")):
                    seen["LIST" if b"list-type" in line else line[:3].decode()] += 1
                    time.sleep(latency)
                sink.sendall(buffer[:count])
            sink.shutdown(socket.SHUT_WR)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", target)) as upstream:
                threading.Thread(target=copy, args=(self.request, upstream, False), daemon=True).start()
                copy(upstream, self.request, True)

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 256

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_address[1]
        server.shutdown()
