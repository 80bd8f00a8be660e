"""A group of librdkafka's consumers, with either protocol."""

import collections
import json
from typing import Any

import confluent_kafka

from ..cluster import Cluster
from ..consumers import group_consumer
from ..waiting import until


class Group:
    """Members in this process. Each commits what it has read before it gives a partition up."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.members: list[confluent_kafka.Consumer] = []
        self.read: collections.Counter[bytes] = collections.Counter()
        self.written: collections.Counter[bytes] = collections.Counter()
        self.errors: list[confluent_kafka.KafkaError] = []

    def add(self, topic: str, protocol: str = "consumer", **settings: str) -> confluent_kafka.Consumer:
        own = {"group.id": self.name, "group.protocol": protocol, "auto.offset.reset": "earliest"}
        own |= {"heartbeat.interval.ms": "200"} if protocol == "classic" else {}
        own |= {name.replace("_", "."): value for name, value in settings.items()}
        self.members.append(group_consumer({"bootstrap.servers": self.cluster.bootstrap} | own))
        self.members[-1].subscribe([topic])
        return self.members[-1]

    def remove(self, member: confluent_kafka.Consumer) -> None:
        self.members.remove(member)
        member.close()

    def poll(self) -> list[int]:
        """Returns the numbers of the members' partitions, sorted. No partition may have two owners."""
        for member in self.members:
            records = member.consume(100, 0.02)
            self.read.update(record.value() for record in records if not record.error())
            self.errors += [record.error() for record in records if record.error()]
        shares = [[(place.topic, place.partition) for place in member.assignment()] for member in self.members]
        owned = [place for share in shares for place in share]
        assert len(owned) == len(set(owned)), shares
        return sorted(map(len, shares))

    def write(self, topic: str) -> None:
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, "enable.idempotence": True})
        for number in range(30):
            value = b"%d" % len(self.written)
            self.written[value] += 1
            producer.produce(topic, value, partition=number % 3)
        assert producer.flush(30) == 0

    def settle(self, topic: str, *shares: int) -> None:
        """Writes records, and waits until the members have such shares and have read each record once."""
        self.write(topic)
        try:
            until(lambda: self.poll() == list(shares) and len(self.read) == len(self.written), 60, f"{shares}", every=0)
        except AssertionError as timeout:
            unread = sorted(self.written - self.read)
            timeout.add_note(f"shares: {self.poll()}; unread: {unread}; the members' errors: {self.errors}")
            timeout.add_note(f"the coordinator says: {self.described()}")
            raise
        assert self.read == self.written

    def commit(self) -> None:
        """Without this, records may be read again after an outage, because a member's last commit can then fail."""
        for member in self.members:
            read = [place for place in member.position(member.assignment()) if place.offset >= 0]
            if read:
                member.commit(offsets=read, asynchronous=False)

    def described(self) -> dict[str, Any]:
        words = ["groups", "describe", self.name, "-o", "json", "-b", self.cluster.bootstrap]
        return dict(json.loads(self.cluster.command(*words).stdout))

    def close(self) -> None:
        while self.members:
            self.members.pop().close()
