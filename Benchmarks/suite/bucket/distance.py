"""A store on this machine that answers as late as a distant one."""

import contextlib
import multiprocessing
import socket
import threading
import time
from collections.abc import Iterator


@contextlib.contextmanager
def distant(port: int, delay: float) -> Iterator[int]:
    """Yields a port that leads to `port`, and holds each request back."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        process = multiprocessing.get_context("fork").Process(target=serve, args=(listener, port, delay), daemon=True)
        process.start()
        try:
            yield listener.getsockname()[1]
        finally:
            process.kill()


def serve(listener: socket.socket, port: int, delay: float) -> None:
    while True:
        near, far = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
        for source, target, wait in ((near, far, delay), (far, near, 0)):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=pass_on, args=(source, target, wait), daemon=True).start()


def pass_on(source: socket.socket, target: socket.socket, delay: float) -> None:
    buffer = memoryview(bytearray(1 << 20))
    with contextlib.suppress(OSError):
        while count := source.recv_into(buffer):
            if delay and buffer[:5].tobytes() in (b"GET /", b"PUT /", b"HEAD ", b"DELET"):
                time.sleep(delay)
            target.sendall(buffer[:count])
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
