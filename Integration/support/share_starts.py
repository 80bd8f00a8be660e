"""The starts and settings of share groups, and a worker that accepts what it gets."""

import struct

import confluent_kafka
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from .cluster import Cluster
from .consumer_protocol import text
from .waiting import until

# After the tags of the header, and the throttle time.
BODY = 5


def set_start(cluster: Cluster, group: str, topic: str, offset: int, partition: int = 0) -> None:
    """Creates the group if there is none."""
    row = struct.pack(">iq", partition, offset) + b"\0"
    request = text(group) + b"\2" + text(topic) + b"\2" + row + b"\0\0"

    def is_set() -> bool:
        with cluster.connect(cluster.coordinator(group)) as connection:
            response = connection.ask(91, 0, request, flexible=True)
        response.take(BODY)
        return bool(response.int16() == 0)

    until(is_set, 120, f"{group} has a new start")


def start_of(cluster: Cluster, group: str, topic: str, partition: int = 0) -> int:
    """Below zero if there is none, or if a coordinator is not ready."""
    request = b"\2" + text(group) + b"\2" + text(topic) + b"\2" + struct.pack(">i", partition) + b"\0\0\0"
    with cluster.connect(cluster.coordinator(group)) as connection:
        response = connection.ask(90, 0, request, flexible=True)
    response.take(BODY + 1 + len(text(group)))
    if response.take(1) == b"\1":
        return -1
    response.take(len(text(topic)) + 16 + 1 + 4)
    return int(response.int64())


def configure(cluster: Cluster, group: str, settings: dict[str, str]) -> None:
    """Waits until a broker shows the new values."""
    entries = [ConfigEntry(*setting, incremental_operation=AlterConfigOpType.SET) for setting in settings.items()]
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    (change,) = admin.incremental_alter_configs([ConfigResource("group", group, incremental_configs=entries)]).values()
    change.result(60)
    until(lambda: settings.items() <= settings_of(cluster, group).items(), 60, f"{group} has its settings")


def settings_of(cluster: Cluster, group: str) -> dict[str, str]:
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    (answer,) = admin.describe_configs([ConfigResource("group", group)]).values()
    return {name: entry.value for name, entry in answer.result(60).items()}


def accept(cluster: Cluster, group: str, topic: str, count: int) -> list[bytes]:
    """Works until it has at least so many records, and leaves the group."""
    values: list[bytes] = []
    with confluent_kafka.ShareConsumer({"bootstrap.servers": cluster.bootstrap, "group.id": group}) as worker:
        worker.subscribe([topic])

        def has_enough() -> bool:
            values.extend(message.value() or b"" for message in worker.poll(0.2))
            return len(values) >= count

        until(has_enough, 120, f"{group} gets {count} records")
        assert not any(worker.commit_sync().values())
    return values
