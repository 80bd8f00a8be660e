"""The clients of librdkafka that the activities share."""

import contextlib
import time
from collections.abc import Iterator, Mapping
from typing import Any

from confluent_kafka import Consumer, IsolationLevel, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, OffsetSpec

from support.cluster import Cluster
from support.waiting import until

from .load import PATIENCE_SECONDS

SMALL_SEGMENTS = ("segment.bytes", "1048576")
# What a client may hear while a coordinator or the controller moves.
MOVES = (
    KafkaError.COORDINATOR_LOAD_IN_PROGRESS,
    KafkaError.COORDINATOR_NOT_AVAILABLE,
    KafkaError.NOT_COORDINATOR,
    KafkaError.NOT_CONTROLLER,
    KafkaError._WAIT_COORD,
)


def settings(cluster: Cluster, more: Mapping[str, object] | None = None) -> dict[str, Any]:
    # A new client can miss its first metadata, and would then wait five minutes for the next.
    quick = {"topic.metadata.refresh.interval.ms": 1000, "retry.backoff.ms": 20, "retry.backoff.max.ms": 200}
    return {"bootstrap.servers": cluster.bootstrap, "log_level": 0, **quick, **(more or {})}


def producer(cluster: Cluster, more: Mapping[str, object] | None = None) -> Producer:
    return Producer(settings(cluster, {"enable.idempotence": True, "linger.ms": 2, **(more or {})}))


def consumer(cluster: Cluster, group: str, more: Mapping[str, object] | None = None) -> Consumer:
    return Consumer(settings(cluster, {"group.id": group, "enable.auto.commit": False, **(more or {})}))


def require(error: KafkaError | None) -> None:
    if error:
        raise KafkaException(error)


@contextlib.contextmanager
def unless_leaders_move() -> Iterator[None]:
    """Leaders return to their preferred brokers after a start. A request that meets this stays without an answer."""
    try:
        yield
    except KafkaException as error:
        if error.args[0].code() not in MOVES:
            raise


def bounds(cluster: Cluster, topic: str, partitions: int) -> list[range]:
    """For each partition, the offsets from its log's start to its high watermark."""
    admin = AdminClient(settings(cluster))

    def ask(which: OffsetSpec) -> list[int] | None:
        places = [TopicPartition(topic, number) for number in range(partitions)]
        answers = admin.list_offsets(dict.fromkeys(places, which), isolation_level=IsolationLevel.READ_UNCOMMITTED)
        # A new leader refuses until it knows its high watermark.
        with contextlib.suppress(KafkaException):
            return [answers[place].result().offset for place in places]
        return None

    def offsets(which: OffsetSpec) -> list[int]:
        return list(until(lambda: ask(which), PATIENCE_SECONDS, f"the leaders of {topic} tell their offsets"))

    return list(map(range, offsets(OffsetSpec.earliest()), offsets(OffsetSpec.latest())))


def read(cluster: Cluster, topic: str, spans: list[range]) -> Iterator[Any]:
    """The committed records at these offsets of each partition."""
    ends = {number: span.stop for number, span in enumerate(spans) if span}
    if not ends:
        return
    more = {"enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 20, "auto.offset.reset": "error"}
    with contextlib.closing(consumer(cluster, "unused", more | {"fetch.queue.backoff.ms": 20})) as reader:
        reader.assign([TopicPartition(topic, number, spans[number].start) for number in ends])
        last_news = time.monotonic()
        while ends:
            assert time.monotonic() - last_news < PATIENCE_SECONDS, f"cannot read up to these offsets: {ends}"
            for message in reader.consume(1000, 0.02):
                last_news = time.monotonic()
                if not (error := message.error()):
                    yield message
                    continue
                assert error.code() == KafkaError._PARTITION_EOF, f"cannot read {topic}-{message.partition()}: {error}"
                if message.offset() >= ends.get(message.partition(), 0):
                    ends.pop(message.partition(), None)


def committed(cluster: Cluster, group: str, topic: str, partitions: int) -> list[int]:
    """A group's offset for each partition, or 0."""

    def ask(member: Consumer) -> list[int] | None:
        with unless_leaders_move():
            places = member.committed([TopicPartition(topic, number) for number in range(partitions)], PATIENCE_SECONDS)
            for place in places:
                require(place.error)
            return [max(0, place.offset) for place in places]
        return None

    with contextlib.closing(consumer(cluster, group)) as member:
        return list(until(lambda: ask(member), PATIENCE_SECONDS, f"the coordinator of {group} answers"))
