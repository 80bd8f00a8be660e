"""The starts and settings of share groups, and a worker that accepts what it gets."""

import confluent_kafka
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from ..cluster import Cluster
from .share_protocol import Message, ask
from ..waiting import until


def ask_coordinator(cluster: Cluster, group: str, name: str, request: Message) -> Message:
    with cluster.connect(cluster.coordinator(group)) as connection:
        return ask(connection, name, request)


def set_start(cluster: Cluster, group: str, topic: str, offset: int, partition: int = 0) -> None:
    """Creates the group if there is none."""
    row = {"partition_index": partition, "start_offset": offset}
    request = {"group_id": group, "topics": [{"topic_name": topic, "partitions": [row]}]}

    def is_set() -> bool:
        return bool(ask_coordinator(cluster, group, "AlterShareGroupOffsets", request)["error_code"] == 0)

    until(is_set, 120, f"{group} has a new start")


def start_of(cluster: Cluster, group: str, topic: str, partition: int = 0) -> int:
    """Below zero if there is none, or if a coordinator is not ready."""
    request = {"groups": [{"group_id": group, "topics": [{"topic_name": topic, "partitions": [partition]}]}]}
    (answer,) = ask_coordinator(cluster, group, "DescribeShareGroupOffsets", request)["groups"]
    return int(answer["topics"][0]["partitions"][0]["start_offset"]) if answer["topics"] else -1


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
