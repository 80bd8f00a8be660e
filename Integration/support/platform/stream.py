"""A live stream of the platform's gateway."""

import json
import socket
from typing import Any

from .gateway import GatewayClient


class Stream:
    """Reads server-sent events like a browser: the fields of each event, and the last id."""

    def __init__(
        self, gateway: GatewayClient, target: str, last_id: str | None = None, token: str | None = None
    ) -> None:
        self.socket = socket.create_connection(("127.0.0.1", gateway.port), timeout=30)
        header = f"Last-Event-ID: {last_id}\r\n" if last_id else ""
        header += f"Authorization: Bearer {token}\r\n" if token else ""
        self.socket.sendall(f"GET {target} HTTP/1.0\r\nHost: 127.0.0.1:{gateway.port}\r\n{header}\r\n".encode())
        self.lines = self.socket.makefile("rb")
        assert b" 200 " in self.lines.readline()
        while self.lines.readline().strip():
            pass
        self.id = last_id

    def next(self) -> tuple[str, Any]:
        """The next event with data."""
        fields = {}
        while line := self.lines.readline():
            name, _, value = line.decode().rstrip("\n").partition(": ")
            if name == "id":
                self.id = value
            elif name:
                fields[name] = value
            elif "data" in fields:
                return fields.get("event", "message"), json.loads(fields["data"])
            else:
                fields = {}
        raise AssertionError("the stream has ended")

    def close(self) -> None:
        self.lines.close()
        self.socket.close()
