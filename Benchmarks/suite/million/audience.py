"""The users who read while others write: open streams, and requests for timelines."""

import concurrent.futures
import contextlib
import itertools
import json
import resource
import selectors
import socket
import threading
import time
import uuid
from collections.abc import Callable, Iterator

from support.measurement.report import Failure

from ..latency import Visitor
from .population import READERS, WATCHER


@contextlib.contextmanager
def repeating(step: Callable[[], None]) -> Iterator[None]:
    """Calls `step` on another thread during the block, and raises its error afterwards."""
    is_over = threading.Event()

    def repeat() -> None:
        while not is_over.is_set():
            step()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        thread = pool.submit(repeat)
        try:
            yield
        finally:
            is_over.set()
        thread.result()


@contextlib.contextmanager
def reading_timelines(port: int, rate: float) -> Iterator[list[float]]:
    """Yields the latencies in seconds, each from the request's scheduled time."""
    latencies: list[float] = []
    numbers, began = itertools.count(), time.monotonic()

    def read() -> None:
        number = next(numbers)
        due = began + number / rate
        time.sleep(max(0, due - time.monotonic()))
        Visitor(port).fetch(f"/v1/users/{READERS[number % len(READERS)]}/timeline")
        latencies.append(time.monotonic() - due)

    with repeating(read), repeating(read), repeating(read), repeating(read):
        yield latencies


class HomeStreams:
    """The streams of these users and of the watcher. All are read, but only the watcher's is parsed."""

    def __init__(self, port: int, users: list[int], stack: contextlib.ExitStack) -> None:
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        # For the id of each event that the watcher got, the seconds since it was made.
        self.delays: dict[str, float] = {}
        self.gaps = 0
        self._unparsed = b""
        self._selector = stack.enter_context(selectors.DefaultSelector())
        everybody = [WATCHER, *users]
        for start in range(0, len(everybody), 50):
            opening = []
            for user in everybody[start : start + 50]:
                stream = stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=120))
                stream.sendall(f"GET /v1/stream?home={user} HTTP/1.0\r\nHost: 127.0.0.1:{port}\r\n\r\n".encode())
                self._selector.register(stream, selectors.EVENT_READ, (stream, user))
                opening.append(stream)
            if not all(b" 200 " in stream.recv(4096) for stream in opening):
                raise Failure(f"the gateway refused a stream after {start:,}. Raise `ulimit -Hn`, or lower --streams")
        stack.enter_context(repeating(self._read))

    def _read(self) -> None:
        for key, _ in self._selector.select(0.1):
            stream, user = key.data
            if not (received := stream.recv(1 << 16)):
                raise Failure(f"the gateway closed the stream of user {user}")
            if user == WATCHER:
                self._parse(received)

    def _parse(self, received: bytes) -> None:
        *lines, self._unparsed = (self._unparsed + received).split(b"\n")
        self.gaps += lines.count(b"event: gap")
        for line in lines:
            if line.startswith(b'data: {"at"'):
                name = json.loads(line.removeprefix(b"data: "))["event"]["id"]
                self.delays.setdefault(name, time.time() - (uuid.UUID(name).int >> 80) / 1000)
