"""Share groups, with librdkafka's members."""

from collections.abc import Callable, Mapping
from typing import Self

import confluent_kafka
from confluent_kafka import AcknowledgeType, Message

from ..cluster import Cluster
from ..protocol.messages import ask
from ..waiting import until

GROUP_RESOURCE = 32


def configure_group(cluster: Cluster, group: str, settings: Mapping[str, str] | None = None) -> None:
    """The group also begins with the first record. Otherwise it would skip what is written before its first fetch."""
    own = {"share.auto.offset.reset": "earliest", **(settings or {})}
    changes = [{"name": name, "config_operation": 0, "value": value} for name, value in own.items()]
    resource = {"resource_type": GROUP_RESOURCE, "resource_name": group, "configs": changes}
    with cluster.connect_to_any() as connection:
        answer = ask(connection, "IncrementalAlterConfigs", 1, {"resources": [resource], "validate_only": False})
    assert answer["responses"][0]["error_code"] == 0, answer


class Worker:
    """A member that answers for each record. It leaves its group at the end of a `with`."""

    def __init__(self, servers: str, group: str, topic: str) -> None:
        settings = {"bootstrap.servers": servers, "group.id": group, "share.acknowledgement.mode": "explicit"}
        self.consumer = confluent_kafka.ShareConsumer(settings | {"log_level": 3})
        self.consumer.subscribe([topic])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.consumer.close()

    def take(self) -> list[Message]:
        """Waits for records, and holds them."""
        records: list[Message] = until(lambda: list(self.consumer.poll(0.2)), 90, "the worker gets records", every=0)
        assert [record.error() for record in records if record.error()] == []
        return records

    def answer(self, records: list[Message], choice: Callable[[Message], AcknowledgeType]) -> bool:
        """Returns whether the brokers have confirmed all answers."""
        for record in records:
            self.consumer.acknowledge(record, choice(record))
        errors = self.consumer.commit_sync(60)
        return bool(errors) and not any(errors.values())

    def work(self, count: int, choice: Callable[[Message], AcknowledgeType]) -> list[tuple[int | None, int | None]]:
        """Answers for at least `count` deliveries, without a failure. Returns their offsets and delivery counts."""
        delivered: list[Message] = []
        while len(delivered) < count:
            records = self.take()
            assert self.answer(records, choice), "the answers were not confirmed"
            delivered += records
        return [(record.offset(), record.delivery_count()) for record in delivered]


def accept(_: Message) -> AcknowledgeType:
    return AcknowledgeType.ACCEPT
