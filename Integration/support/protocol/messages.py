"""Any request in any version, as a dictionary. The schemas are those of kafka-python."""

import struct

import kafka.protocol.admin
import kafka.protocol.consumer
import kafka.protocol.metadata
import kafka.protocol.producer

from . import consumer_protocol, share_protocol
from .frames import Connection

_CLASSES = {
    name: value
    for module in (kafka.protocol.admin, kafka.protocol.consumer, kafka.protocol.metadata, kafka.protocol.producer)
    for name, value in vars(module).items()
    if name.endswith(("Request", "Response"))
}


def _filled(fields, values):
    """Converts dictionaries to the library's objects, at every depth."""
    result = {}
    for name, value in values.items():
        kind = getattr(fields[name], "data_class", None)
        if kind is not None and isinstance(value, list):
            value = [kind(**_filled(kind._struct.fields, item)) for item in value]
        elif kind is not None and isinstance(value, dict):
            value = kind(**_filled(kind._struct.fields, value))
        result[name] = value
    return result


def _plain(value):
    if isinstance(value, (list, tuple)):
        return [_plain(item) for item in value]
    if hasattr(value, "_struct"):
        return {name: _plain(getattr(value, name)) for name in value._struct.fields}
    return value


def ask(connection: Connection, name, version, body=None):
    """Sends one request and returns the response: `ask(connection, "DescribeAcls", 3, {"operation": 1, …})`."""
    if name in consumer_protocol.BY_NAME:
        return consumer_protocol.BY_NAME[name](connection, body)
    if name in share_protocol.APIS:
        assert version == share_protocol.APIS[name].version
        return share_protocol.ask(connection, name, body)
    request = _CLASSES[f"{name}Request"]
    message = request[version](**_filled(request._struct.fields, body or {}))
    connection.correlation += 1
    message.with_header(correlation_id=connection.correlation, client_id="by-hand")
    data = bytes(message.encode(header=True))
    connection.send(struct.pack(">i", len(data)) + data)
    response = _CLASSES[f"{name}Response"]
    return _plain(response.decode(connection.receive_frame(), version=version, header=True))
