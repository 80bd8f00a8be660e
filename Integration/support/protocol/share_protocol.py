"""The requests of share groups by hand, each in one version. kafka-python has no schemas for them.

A shape is a format of `struct`, `str`, `bytes`, `uuid.UUID`, a list of one shape, or a dictionary of shapes. A field
that a request leaves out is zero or null. The shape of a response may end before the response does.
"""

import struct
import uuid
from typing import Any, NamedTuple

from .frames import Connection, Reader, compact_string, unsigned_varint

Message = dict[str, Any]


class Api(NamedTuple):
    key: int
    version: int
    request: Message
    response: Message


ERROR = {"error_code": "h", "error_message": str}
START = {"throttle_time_ms": "i"} | ERROR
SESSION = {"group_id": str, "member_id": str, "share_session_epoch": "i"}
RANGE = {"first_offset": "q", "last_offset": "q"}
LEADER = {"current_leader": {"leader_id": "i", "leader_epoch": "i"}}
INDEX = {"partition_index": "i"}
ACKNOWLEDGED = INDEX | {"acknowledgement_batches": [RANGE | {"acknowledge_types": ["b"]}]}
FETCHED = INDEX | ERROR | {"acknowledge_error_code": "h", "acknowledge_error_message": str} | LEADER
NAMED = {"topic_name": str, "topic_id": uuid.UUID}
POSITION = INDEX | {"start_offset": "q", "leader_epoch": "i", "lag": "q"}
STATES = {"start_offset": "q", "state_batches": [RANGE | {"delivery_state": "b", "delivery_count": "h"}]}


def topics(partition: object) -> list[Message]:
    return [{"topic_id": uuid.UUID, "partitions": [partition]}]


def state_api(key: int, asked: Message, answered: Message) -> Api:
    request = {"group_id": str, "topics": topics({"partition": "i"} | asked)}
    return Api(key, 0, request, {"results": topics({"partition": "i"} | ERROR | answered)})


APIS = {
    "ShareGroupHeartbeat": Api(
        76, 1, {"group_id": str, "member_id": str, "member_epoch": "i", "rack_id": str, "topics": [str]}, START),
    # Only for one group. Its row follows the number of rows.
    "ShareGroupDescribe": Api(
        77, 1, {"group_ids": [str], "include_authorized_operations": "?"},
        {"throttle_time_ms": "i", "rows": "b"} | ERROR),
    "ShareFetch": Api(
        78, 1,
        SESSION | dict.fromkeys(["max_wait_ms", "min_bytes", "max_bytes", "max_records", "batch_size"], "i")
        | {"topics": topics(ACKNOWLEDGED), "forgotten_topics": topics("i")},
        START | {"acquisition_lock_timeout_ms": "i", "responses": topics(
            FETCHED | {"records": bytes, "acquired_records": [RANGE | {"delivery_count": "h"}]})}),
    "ShareAcknowledge": Api(
        79, 1, SESSION | {"topics": topics(ACKNOWLEDGED)}, START | {"responses": topics(INDEX | ERROR | LEADER)}),
    "InitializeShareGroupState": state_api(83, {"state_epoch": "i", "start_offset": "q"}, {}),
    "ReadShareGroupState": state_api(84, {"leader_epoch": "i"}, {"state_epoch": "i"} | STATES),
    "WriteShareGroupState": state_api(85, {"state_epoch": "i", "leader_epoch": "i"} | STATES, {}),
    "DeleteShareGroupState": state_api(86, {}, {}),
    "ReadShareGroupStateSummary": state_api(
        87, {"leader_epoch": "i"}, {"state_epoch": "i", "leader_epoch": "i", "start_offset": "q"}),
    "DescribeShareGroupOffsets": Api(
        90, 1, {"groups": [{"group_id": str, "topics": [{"topic_name": str, "partitions": ["i"]}]}]},
        {"throttle_time_ms": "i", "groups": [{"group_id": str, "topics": [
            NAMED | {"partitions": [POSITION | ERROR]}]} | ERROR]}),
    "AlterShareGroupOffsets": Api(
        91, 0, {"group_id": str, "topics": [{"topic_name": str, "partitions": [INDEX | {"start_offset": "q"}]}]},
        START | {"responses": [NAMED | {"partitions": [INDEX | ERROR]}]}),
    "DeleteShareGroupOffsets": Api(
        92, 0, {"group_id": str, "topics": [{"topic_name": str}]}, START | {"responses": [NAMED | ERROR]}),
}


def encode(shape: Any, value: Any) -> bytes:
    if isinstance(shape, str):
        return struct.pack(">" + shape, value or 0)
    if value is None:
        return b"\0"
    if isinstance(shape, dict):
        return b"".join(encode(inner, value.get(name)) for name, inner in shape.items()) + b"\0"
    if isinstance(shape, list):
        return bytes(unsigned_varint(len(value) + 1)) + b"".join(encode(shape[0], item) for item in value)
    return bytes(value.bytes if shape is uuid.UUID else compact_string(value))


def decode(shape: Any, reader: Reader) -> Any:
    if isinstance(shape, str):
        return reader.number(shape)
    if shape is uuid.UUID:
        return uuid.UUID(bytes=reader.take(16))
    if isinstance(shape, dict):
        fields = {name: decode(inner, reader) for name, inner in shape.items()}
        reader.take(1)  # There are no tagged fields.
        return fields
    count = read_length(reader)
    if isinstance(shape, list):
        return [decode(shape[0], reader) for _ in range(count)]
    return None if count < 0 else reader.take(count).decode() if shape is str else reader.take(count)


def read_length(reader: Reader) -> int:
    """-1 means null."""
    number = 0
    for shift in range(0, 35, 7):
        byte = reader.number("B")
        number |= (byte & 0x7F) << shift
        if byte < 0x80:
            break
    return number - 1


def ask(connection: Connection, name: str, body: Message) -> Message:
    api = APIS[name]
    reader = connection.ask(api.key, api.version, encode(api.request, body), flexible=True)
    reader.take(1)  # The header has no tagged fields.
    answer: Message = decode(api.response, reader)
    return answer
