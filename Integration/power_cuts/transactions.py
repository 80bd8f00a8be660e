"""Offsets of groups, and transactions with records and offsets."""

import collections
import itertools
import random
import time
from collections.abc import Iterator

from confluent_kafka import Producer, TopicPartition

from support.cluster import Cluster

from . import clients
from .load import PATIENCE_SECONDS, Activity, History


class Offsets(Activity):
    """A group that commits growing offsets, for one partition after the other."""

    PARTITIONS = 3

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        # For each partition: its last acknowledged offset, and the later attempts.
        self.possible = [[0] for _ in range(self.PARTITIONS)]
        self.count = 0

    def prepare(self) -> None:
        self.cluster.create_topic(self.name, self.PARTITIONS)

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        member = clients.consumer(self.cluster, self.name)
        for offset in itertools.count(first_number):
            partition = offset % self.PARTITIONS
            history.attempt(self.may_be_committed, partition, offset)
            with clients.unless_leaders_move():
                for place in member.commit(offsets=[TopicPartition(self.name, partition, offset)], asynchronous=False):
                    clients.require(place.error)
                history.answer(self.committed, partition, offset)
            time.sleep(chance.uniform(0, 0.02))

    def may_be_committed(self, partition: int, offset: int) -> None:
        self.possible[partition].append(offset)

    def committed(self, partition: int, offset: int) -> None:
        self.count += 1
        self.possible[partition] = [offset]

    def check(self, whole: bool) -> Iterator[str]:
        for partition, offset in enumerate(clients.committed(self.cluster, self.name, self.name, self.PARTITIONS)):
            if offset not in self.possible[partition]:
                yield f"the offset of partition {partition} is {offset} instead of {self.possible[partition][0]}"
            self.possible[partition] = [offset]

    def summary(self) -> str:
        return f"{self.count:,} commits"


class Transactions(Activity):
    """Each writes its number to all partitions of a topic, and commits it as a group's offset. Some are aborted."""

    PARTITIONS = 3

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        # The commits without an answer, until the next check.
        self.undecided: set[int] = set()
        self.commits: set[int] = set()
        self.aborts = 0
        # For each partition: how far the checks have read. And the transactions that they have found.
        self.checked = [0] * self.PARTITIONS
        self.found: set[int] = set()

    def prepare(self) -> None:
        self.cluster.create_topic(self.name, self.PARTITIONS, configs=[clients.SMALL_SEGMENTS, ("retention.ms", "-1")])

    def successor(self) -> Producer:
        """A new producer. Its start ends the transaction that the cut has interrupted."""
        producer = clients.producer(self.cluster, {"transactional.id": self.name})
        producer.init_transactions(PATIENCE_SECONDS)
        return producer

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        producer, member = self.successor(), clients.consumer(self.cluster, self.name)
        for number in itertools.count(first_number):
            producer.begin_transaction()
            for partition in range(self.PARTITIONS):
                producer.produce(self.name, b"%d" % number, partition=partition)
            offsets = [TopicPartition(self.name, 0, number)]
            producer.send_offsets_to_transaction(offsets, member.consumer_group_metadata())
            # An abort would drop the records that are not sent yet.
            producer.flush()
            if chance.random() < 0.3:
                producer.abort_transaction()
                history.answer(self.aborted)
            else:
                history.attempt(self.may_be_committed, number)
                producer.commit_transaction()
                history.answer(self.committed, number)
            time.sleep(chance.uniform(0, 0.02))

    def may_be_committed(self, number: int) -> None:
        self.undecided.add(number)

    def committed(self, number: int) -> None:
        self.commits.add(number)

    def aborted(self) -> None:
        self.aborts += 1

    def check(self, whole: bool) -> Iterator[str]:
        self.successor()
        if whole:
            self.checked = [0] * self.PARTITIONS
            self.found = set()
        ends = [span.stop for span in clients.bounds(self.cluster, self.name, self.PARTITIONS)]
        for partition, (checked, end) in enumerate(zip(self.checked, ends, strict=True)):
            if end < checked:
                yield f"records are lost: partition {partition} ends at {end}, and not at {checked}"
        places = collections.defaultdict(list)
        for message in clients.read(self.cluster, self.name, list(map(range, self.checked, ends))):
            places[int(message.value())].append(message.partition())
        for number, partitions in places.items():
            if number not in self.commits and number not in self.undecided:
                yield f"transaction {number} is visible, but was aborted"
            if number in self.found or sorted(partitions) != list(range(self.PARTITIONS)):
                yield f"transaction {number} is not once in each partition, but in {partitions}"
        self.found.update(places)
        if lost := self.commits - self.found:
            yield f"{len(lost)} committed transactions are lost, the first is {min(lost)}"
        (offset,) = clients.committed(self.cluster, self.name, self.name, 1)
        if offset != (last := max(self.found, default=0)):
            yield f"the group's offset is from transaction {offset}, but the last records are from {last}"
        self.checked = ends
        self.commits.update(places)
        self.undecided.clear()

    def summary(self) -> str:
        return f"{len(self.commits):,} committed, {self.aborts:,} aborted"
