"""An app's webhook for notifications. It is cheap enough for the benchmarks."""

import base64
import contextlib
import dataclasses
import os
import pathlib
import socketserver
import threading
import time
from collections.abc import Callable
from typing import Self


def new_secret() -> str:
    return "whsec_" + base64.b64encode(os.urandom(32)).decode()


@dataclasses.dataclass
class Request:
    headers: dict[str, str]
    body: bytes
    arrival: float


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256


class NotificationReceiver:
    """Keeps all requests. `status` decides about each, and with None the connection is closed without an answer."""

    def __init__(self, secret_file: pathlib.Path) -> None:
        self.secret = new_secret()
        self.secret_file = secret_file
        secret_file.write_text(self.secret + "\n")
        self.status: Callable[[Request], int | None] = lambda _: 204
        self.extra_headers = b""
        self.accepted: list[Request] = []
        self.refused: list[Request] = []
        answer = self._answer

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(ConnectionError):
                    while self.rfile.readline() and answer(self):
                        pass

        self._server = _Server(("127.0.0.1", 0), Handler)
        url = f"http://127.0.0.1:{self._server.server_address[1]}/notifications"
        self.options = ["--notify-url", url, "--notify-secret", str(secret_file)]

    def __enter__(self) -> Self:
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()

    def _answer(self, connection: socketserver.StreamRequestHandler) -> bool:
        headers = {}
        while line := connection.rfile.readline().decode().strip():
            name, _, value = line.partition(": ")
            headers[name.lower()] = value
        length = int(headers.get("content-length", 1))
        request = Request(headers, connection.rfile.read(length), time.time())
        if len(request.body) < length:
            return False
        status = self.status(request)
        (self.accepted if status == 204 else self.refused).append(request)
        if status is not None:
            connection.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: 0\r\n%s\r\n" % (status, self.extra_headers))
        return status is not None
