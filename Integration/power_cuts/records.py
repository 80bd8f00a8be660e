"""Idempotent writes: records that stay until a client deletes them, and keys in a compacted topic."""

import collections
import functools
import itertools
import random
import time
from collections.abc import Iterator
from typing import Any

from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from support.cluster import Cluster

from . import clients
from .load import Activity, History


def value(number: int, length: int) -> bytes:
    """The number, again and again. So a block of another record cannot pass for one of this."""
    word = b"%d " % number
    return (word * (length // len(word) + 1))[:length]


def number_in(record: bytes) -> int:
    return int(record[:20].split()[0])


class Records(Activity):
    """Numbered records, a few of them large. With `trims`, the client also deletes the older ones."""

    LARGE_SHARE = 0.003

    def __init__(self, name: str, cluster: Cluster, partitions: int, per_second: int, trims: bool = False) -> None:
        super().__init__(name, cluster)
        self.partitions = partitions
        self.per_second = per_second
        self.trims = trims
        # For each partition and offset: the number and length of a record that was acknowledged or read.
        self.known: list[dict[int, tuple[int, int]]] = [{} for _ in range(partitions)]
        # For each partition: where the next check begins, and the limits for the log's start.
        self.unchecked = [0] * partitions
        self.least_starts = [0] * partitions
        self.most_starts = [0] * partitions
        self.conflicts: list[str] = []
        self.counts = collections.Counter[str]()

    def prepare(self) -> None:
        self.cluster.create_topic(self.name, self.partitions, configs=[clients.SMALL_SEGMENTS, ("retention.ms", "-1")])

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        producer, admin = clients.producer(self.cluster), AdminClient(clients.settings(self.cluster))
        newest: dict[int, int] = {}

        def delivered(number: int, error: Any, message: Any) -> None:
            clients.require(error)
            history.answer(self.written, message.partition(), message.offset(), number, len(message))
            newest[message.partition()] = message.offset()

        def trimmed(partition: int, offset: int, future: Any) -> None:
            if not future.exception():
                history.answer(self.trimmed, partition, offset)

        due = time.monotonic()
        for number in itertools.count(first_number):
            size = chance.randint(20_000, 600_000) if chance.random() < self.LARGE_SHARE else chance.randint(20, 400)
            partition, report = chance.randrange(self.partitions), functools.partial(delivered, number)
            producer.produce(self.name, value(number, size), partition=partition, on_delivery=report)
            if self.trims and partition in newest and chance.random() < 4 / self.per_second:
                offset = max(0, newest[partition] + 1 - chance.choice([0, 1, 50]))
                history.attempt(self.may_be_trimmed, partition, offset)
                for future in admin.delete_records([TopicPartition(self.name, partition, offset)]).values():
                    future.add_done_callback(functools.partial(trimmed, partition, offset))
            due = max(due + 1 / self.per_second, time.monotonic() - 0.1)
            producer.poll(0)
            while (left := due - time.monotonic()) > 0:
                producer.poll(max(left, 0.002))

    def written(self, partition: int, offset: int, number: int, length: int) -> None:
        self.counts["written"] += 1
        if self.known[partition].setdefault(offset, (number, length)) != (number, length):
            self.conflicts.append(f"offset {offset} of partition {partition} was given to a second record")

    def may_be_trimmed(self, partition: int, offset: int) -> None:
        self.most_starts[partition] = max(self.most_starts[partition], offset)

    def trimmed(self, partition: int, offset: int) -> None:
        self.counts["trimmed"] += 1
        self.least_starts[partition] = max(self.least_starts[partition], offset)

    def check(self, whole: bool) -> Iterator[str]:
        yield from self.conflicts
        spans = clients.bounds(self.cluster, self.name, self.partitions)
        for partition, span in enumerate(spans):
            least, most = self.least_starts[partition], self.most_starts[partition]
            if span.start < least:
                yield f"deleted records are back: partition {partition} starts at {span.start}, and not at {least}"
            if span.start > most:
                yield f"records are lost: partition {partition} starts at {span.start}, but none from {most} is deleted"
            if (end := max(self.known[partition], default=-1) + 1) > span.stop:
                yield f"{end - span.stop} records are lost: partition {partition} ends at {span.stop}, and not at {end}"
            spans[partition] = range(max(span.start, 0 if whole else self.unchecked[partition]), span.stop)
            # The next check reads the last record again, and so also judges the order across the cut.
            self.unchecked[partition] = span.stop - 1
        yield from self.compare(spans)

    def compare(self, spans: list[range]) -> Iterator[str]:
        counts, last_numbers = [0] * self.partitions, [-1] * self.partitions
        for message in clients.read(self.cluster, self.name, spans):
            partition, offset, found = message.partition(), message.offset(), message.value()
            place, number = f"offset {offset} of partition {partition}", number_in(found)
            expected = self.known[partition].setdefault(offset, (number, len(found)))
            if (number, len(found)) != expected or found != value(number, len(found)):
                yield f"{place} has another record than number {expected[0]}"
            if number <= last_numbers[partition]:
                yield f"{place} is a duplicate, or out of order"
            last_numbers[partition] = number
            counts[partition] += 1
        for partition, (count, span) in enumerate(zip(counts, spans, strict=True)):
            if count != len(span):
                yield f"partition {partition} has {count} records from offset {span.start} to {span.stop}"

    def summary(self) -> str:
        deletions = f", {self.counts['trimmed']:,} deletions of the older ones" * self.trims
        return f"{self.counts['written']:,} records in {self.partitions} partitions{deletions}"


class LastValues(Activity):
    """Keys that are changed and deleted while the cleaner compacts their topic."""

    KEYS, PARTITIONS, PER_SECOND = 300, 3, 100

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        # For each key: its last acknowledged write, and the later attempts. A write is a number, or minus that number
        # if it deletes the key.
        self.possible = {key: [0] for key in range(self.KEYS)}
        self.count = 0

    def prepare(self) -> None:
        eager = {"min.cleanable.dirty.ratio": "0.01", "segment.ms": "2000", "delete.retention.ms": "30000"}
        self.cluster.create_topic(self.name, self.PARTITIONS, configs=eager | {"cleanup.policy": "compact"})

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        producer = clients.producer(self.cluster)

        def delivered(key: int, write: int, error: Any, _: Any) -> None:
            clients.require(error)
            history.answer(self.written, key, write)

        for number in itertools.count(first_number):
            key = int(self.KEYS * chance.random() ** 3)
            write = -number if chance.random() < 0.2 else number
            history.attempt(self.may_be_written, key, write)
            record, report = value(number, 100) if write > 0 else None, functools.partial(delivered, key, write)
            producer.produce(self.name, record, b"%d" % key, partition=key % self.PARTITIONS, on_delivery=report)
            due = time.monotonic() + 1 / self.PER_SECOND
            while (left := due - time.monotonic()) > 0:
                producer.poll(max(left, 0.002))

    def may_be_written(self, key: int, write: int) -> None:
        self.possible[key].append(write)

    def written(self, key: int, write: int) -> None:
        self.count += 1
        self.possible[key] = [one for one in self.possible[key] if abs(one) >= abs(write)]

    def check(self, whole: bool) -> Iterator[str]:
        found = dict.fromkeys(self.possible, 0)
        for message in clients.read(self.cluster, self.name, clients.bounds(self.cluster, self.name, self.PARTITIONS)):
            found[int(message.key())] = number_in(message.value()) if message.value() else 0
        for key, number in found.items():
            if number not in (allowed := [max(0, write) for write in self.possible[key]]):
                yield f"key {key} has {number or 'no value'} instead of {allowed[0] or 'no value'}"
            self.possible[key] = [number]

    def summary(self) -> str:
        return f"{self.count:,} values and tombstones"
