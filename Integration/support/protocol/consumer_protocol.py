"""The two requests of KIP-848 by hand, in version 1. kafka-python has no schemas for them."""

import struct
from collections.abc import Callable
from typing import Any

from .frames import Connection

Message = dict[str, Any]


def text(value: str | None) -> bytes:
    """Of fewer than 127 bytes."""
    return b"\0" if value is None else bytes([len(value.encode()) + 1]) + value.encode()


def texts(values: list[str] | None) -> bytes:
    return b"\0" if values is None else bytes([len(values) + 1]) + b"".join(map(text, values))


def exchange(connection: Connection, key: int, body: bytes) -> bytes:
    """Returns the response after its header and throttle time."""
    connection.correlation += 1
    data = struct.pack(">hhih", key, 1, connection.correlation, -1) + b"\0" + body + b"\0"
    connection.send(struct.pack(">i", len(data)) + data)
    return bytes(connection.receive_frame()[9:])


def join(connection: Connection, body: Message) -> Message:
    """The first heartbeat of a member. The response has only its error code."""
    request = text(body["group_id"]) + text("member") + struct.pack(">i", 0) + text(None) * 2 + struct.pack(">i", 9000)
    request += texts(body.get("topics")) + text(body.get("regex")) + text(body.get("assignor")) + texts([])
    return {"error_code": struct.unpack_from(">h", exchange(connection, 68, request))[0]}


def describe(connection: Connection, body: Message) -> Message:
    """Of one group. The response has only its error code."""
    response = exchange(connection, 69, texts([body["group_id"]]) + b"\0")
    return {"error_code": struct.unpack_from(">h", response, 1)[0]}


BY_NAME: dict[str, Callable[[Connection, Message], Message]] = {
    "ConsumerGroupHeartbeat": join,
    "ConsumerGroupDescribe": describe,
}
