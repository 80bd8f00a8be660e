"""Two clusters, the guides' commands for them, and what mirrors must keep equal."""

import json
import pathlib
import shlex
import struct
import subprocess
import threading
from typing import Any

import confluent_kafka

from .cluster import Cluster
from .manual import blocks
from .paths import PROGRAM
from .waiting import until


class Guide:
    """Runs the `streamsocial` commands of a guide in their order, with the addresses of real clusters."""

    def __init__(self, page: str, directory: pathlib.Path, **clusters: Cluster) -> None:
        lines = "".join(blocks(f"guides/{page}")).splitlines()
        self.lines = [line for line in lines if line.startswith("streamsocial ")]
        self.directory, self.clusters = directory, clusters

    def run(self, expected_words: str, *more: object, code: int = 0) -> str:
        line = self.lines.pop(0)
        assert expected_words in line
        for name, cluster in self.clusters.items():
            line = line.replace(f"{name}-1:9092", cluster.bootstrap)
        words = [str(PROGRAM), *shlex.split(line)[1:], *map(str, more)]
        ended = subprocess.run(words, cwd=self.directory, capture_output=True, text=True, timeout=120)
        assert ended.returncode == code, f"{line}\n{ended.stdout}{ended.stderr}"
        return ended.stdout


def mirror(cluster: Cluster, *words: object, code: int = 0) -> str:
    """The output and errors of `streamsocial mirror` for this cluster."""
    ended = cluster.command("mirror", *words, "--data-dir", cluster.directory, expected=(code,))
    return str(ended.stdout + ended.stderr)


def mirror_status(cluster: Cluster, name: str) -> dict[str, Any]:
    words = ["mirror", "status", name, "-o", "json", "--data-dir", cluster.directory]
    return dict(json.loads(cluster.command(*words, expected=(0, 10)).stdout))


def batches(cluster: Cluster, topic: str, partition: int, broker: int = 1) -> dict[int, bytes]:
    """A replica's batches by their first offset, as they are in its files."""
    found = {}
    for file in sorted((cluster.log_directory(broker) / f"{topic}-{partition}").glob("*.log")):
        data, position = file.read_bytes(), 0
        while position + 12 <= len(data):
            offset, length = struct.unpack_from(">qi", data, position)
            found[offset] = data[position : position + 12 + length]
            position += 12 + length
    return found


def await_equal_logs(one: Cluster, other: Cluster, topic: str, partitions: int = 3) -> None:
    def are_equal() -> bool:
        return all(
            batches(one, topic, index) == batches(other, topic, index, broker)
            for index in range(partitions)
            for broker in (1, 2, 3)
        )

    until(are_equal, 60, f"all replicas of {topic} have the same bytes")


def write(cluster: Cluster, topic: str, values: list[bytes], partition: int = 0, **settings: object) -> list[int]:
    """Returns the error codes. Values are their own keys."""
    errors: list[int] = []
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 0, **settings}
    )
    for value in values:
        producer.produce(
            topic, value, value, partition, on_delivery=lambda error, _: errors.append(error.code()) if error else None
        )
    assert producer.flush(30) == 0
    return errors


def numbered(prefix: str, count: int) -> list[bytes]:
    return [f"{prefix}-{number}".encode() for number in range(count)]


class Writer(threading.Thread):
    """Writes numbered records to three partitions until the cluster refuses them."""

    def __init__(self, cluster: Cluster, topic: str, prefix: str) -> None:
        super().__init__(daemon=True)
        self.cluster, self.topic, self.prefix = cluster, topic, prefix
        self.acknowledged: list[bytes] = []
        self.stops = threading.Event()
        self.start()

    def run(self) -> None:
        settings = {"enable.idempotence": True, "linger.ms": 0, "log_level": 0}
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, **settings})
        number = 0
        while not self.stops.is_set():
            producer.produce(self.topic, f"{self.prefix}-{number}".encode(), None, number % 3, on_delivery=self.note)
            producer.flush(60)
            number += 1

    def note(self, error: object, message: Any) -> None:
        if error:
            self.stops.set()
        else:
            self.acknowledged.append(message.value())

    def await_more(self, count: int) -> None:
        goal = len(self.acknowledged) + count
        until(lambda: len(self.acknowledged) >= goal, 60, f"{count} more records are acknowledged")

    def end(self) -> list[bytes]:
        self.stops.set()
        self.join()
        return self.acknowledged


class Member:
    """A member of a group. It commits after each `read`."""

    def __init__(self, cluster: Cluster, group: str, topic: str) -> None:
        settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "log_level": 0}
        # If its first broker does not know the topic yet, librdkafka would ask again only after five minutes.
        settings["topic.metadata.refresh.interval.ms"] = 2000
        self.consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, **settings})
        self.consumer.subscribe([topic])
        self.values: list[bytes] = []

    def read(self, count: int) -> "Member":
        for _ in range(count):
            message = self.consumer.poll(60)
            assert message is not None and not message.error(), f"after {len(self.values)} records"
            self.values.append(message.value())
        self.consumer.commit(asynchronous=False)
        return self

    def close(self) -> list[bytes]:
        self.consumer.close()
        return self.values


def committed(cluster: Cluster, group: str, topic: str) -> int:
    """The sum of the group's offsets in three partitions."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group, "log_level": 0})
    try:
        places = [confluent_kafka.TopicPartition(topic, index) for index in range(3)]
        return sum(max(0, place.offset) for place in consumer.committed(places, 30))
    finally:
        consumer.close()
