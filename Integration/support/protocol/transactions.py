"""A transactional producer that sends each request by hand, so that tests can send wrong and late ones."""

import time
from collections.abc import Callable, Sequence
from typing import Any

import confluent_kafka

from . import frames
from ..cluster import Cluster
from .messages import ask
from ..waiting import until

INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, INVALID_PRODUCER_ID_MAPPING, INVALID_TRANSACTION_TIMEOUT = 47, 48, 49, 50
OPERATION_NOT_ATTEMPTED, PRODUCER_FENCED, TRANSACTION_ABORTABLE = 55, 90, 120
# The coordinator is loading, missing, elsewhere or busy. Leaders report that as NOT_ENOUGH_REPLICAS.
RETRIABLE = {14, 15, 16, 51, frames.NOT_ENOUGH_REPLICAS}
TRANSACTIONAL = 0x10
Answer = dict[str, Any]


def coordinator(cluster: Cluster, name: str) -> int:
    """The broker that coordinates a transactional id."""

    def find() -> int:
        with cluster.connect_to_any() as connection:
            answer = ask(connection, "FindCoordinator", 3, {"key": name, "key_type": 1})
        return int(answer["node_id"]) if answer["error_code"] == frames.NONE else 0

    return int(until(find, 60, f"{name} has a coordinator"))


class ManualProducer:
    """With `raises_epoch`, it uses the versions of KIP-890. Methods return Kafka's error codes."""

    def __init__(self, cluster: Cluster, name: str, topic: str, raises_epoch: bool = False) -> None:
        self.cluster, self.name, self.topic, self.raises_epoch = cluster, name, topic, raises_epoch
        self.id, self.epoch = -1, -1
        self.sequences: dict[int, int] = {}

    def ask(
        self,
        api: str,
        version: int,
        body: Answer,
        error: Callable[[Answer], int] = lambda answer: answer["error_code"],
        broker: int | None = None,
    ) -> tuple[int, Answer]:
        """Repeats the request after errors that clients retry. Returns the error code and the answer."""

        def attempt() -> tuple[int, Answer] | None:
            with self.cluster.connect(broker or coordinator(self.cluster, self.name)) as connection:
                answer = ask(connection, api, version, body)
            return None if error(answer) in RETRIABLE else (error(answer), answer)

        code, answer = until(attempt, 30, f"a final answer to {api}")
        return code, answer

    def identity(self) -> Answer:
        return {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch}

    def adopt(self, code: int, answer: Answer) -> int:
        if code == frames.NONE:
            self.id, self.epoch, self.sequences = answer["producer_id"], answer["producer_epoch"], {}
        return code

    def init(self, timeout: int = 60_000, version: int = 4) -> int:
        return self.adopt(*self.ask("InitProducerId", version, self.identity() | {"transaction_timeout_ms": timeout}))

    def add(self, *partitions: int, topic: str | None = None, version: int = 3) -> list[int]:
        """Returns a code for each partition."""

        def codes(answer: Answer) -> list[int]:
            rows = answer["results_by_topic_v3_and_below"][0]["results_by_partition"]
            return [row["partition_error_code"] for row in sorted(rows, key=lambda row: row["partition_index"])]

        body = self.identity() | {"topics": [{"name": topic or self.topic, "partitions": list(partitions)}]}
        body = {f"v3_and_below_{name}": value for name, value in body.items()}
        return codes(self.ask("AddPartitionsToTxn", version, body, lambda answer: codes(answer)[0])[1])

    def write(self, partition: int, value: bytes, version: int | None = None, named: bool = True) -> int:
        sequence = self.sequences.get(partition, 0)
        batch = frames.record_batch(
            [value], int(time.time() * 1000), attributes=TRANSACTIONAL, producer=(self.id, self.epoch, sequence)
        )
        body = {
            "transactional_id": self.name if named else None,
            "acks": -1,
            "timeout_ms": 10_000,
            "topic_data": [{"name": self.topic, "partition_data": [{"index": partition, "records": batch}]}],
        }
        code, _ = self.ask(
            "Produce",
            version or (12 if self.raises_epoch else 11),
            body,
            lambda answer: answer["responses"][0]["partition_responses"][0]["error_code"],
            self.cluster.leader(self.topic, partition),
        )
        self.sequences[partition] = sequence + (code == frames.NONE)
        return code

    def begin(self, partition: int, value: bytes) -> None:
        """Writes the first record of a transaction."""
        assert self.raises_epoch or self.add(partition) == [frames.NONE]
        assert self.write(partition, value) == frames.NONE

    def end(self, commit: bool, version: int | None = None) -> int:
        version = (5 if self.raises_epoch else 3) if version is None else version
        code, answer = self.ask("EndTxn", version, self.identity() | {"committed": commit})
        return self.adopt(code, answer) if self.raises_epoch else code

    def describe(self) -> Answer:
        body = {"transactional_ids": [self.name]}
        _, answer = self.ask(
            "DescribeTransactions", 0, body, lambda found: found["transaction_states"][0]["error_code"]
        )
        return dict(answer["transaction_states"][0])

    def await_state(self, state: str) -> None:
        until(lambda: self.describe()["transaction_state"] == state, 30, f"{self.name} is in the state {state}")


def read_committed(servers: str, topic: str, partitions: Sequence[int] = (0, 1, 2)) -> list[bytes]:
    """The values up to the last stable offset, partition after partition."""
    settings = {"group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True, "log_level": 0}
    consumer = confluent_kafka.Consumer({"bootstrap.servers": servers, "fetch.wait.max.ms": 20, **settings})
    consumer.assign(
        [confluent_kafka.TopicPartition(topic, index, confluent_kafka.OFFSET_BEGINNING) for index in partitions]
    )
    values: dict[int, list[bytes]] = {index: [] for index in partitions}
    left = set(partitions)
    try:
        while left:
            message = consumer.poll(30)
            assert message is not None, f"partitions {left} of {topic} have no end"
            if message.error() is None:
                values[message.partition()].append(message.value())
            else:
                assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
                left.discard(message.partition())
    finally:
        consumer.close()
    return [value for index in partitions for value in values[index]]
