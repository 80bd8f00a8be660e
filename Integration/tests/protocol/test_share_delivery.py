"""Which records a ShareFetch gets, with which delivery counts. The unmarked tests also pass with `--engine kafka`."""

import time
import uuid

import confluent_kafka
import pytest
from kafka.record import MemoryRecords

from support.cluster import Cluster
from support.protocol.messages import ask as ask_broker
from support.protocol.share_protocol import ask
from support.protocol.share_starts import configure, set_start
from support.waiting import until

ACCEPT, RELEASE = 1, 2
NOW = int(time.time() * 1000)


@pytest.fixture(scope="module")
def cluster(engine, scratch):
    properties = ["offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1"]
    with Cluster(scratch / "cluster", engine=engine, brokers=1, properties=properties, kafka_metrics=False) as cluster:
        yield cluster


def create_queue(cluster, name, partitions=1, batches=1, records=1, codec="none"):
    cluster.create_topic(name, partitions, 1)
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "linger.ms": 10_000, "compression.type": codec})
    producer.list_topics(name, 30)
    for partition in range(partitions):
        set_start(cluster, name, name, 0, partition)
        for _ in range(batches):
            for number in range(records):
                producer.produce(name, b"%100d" % number, partition=partition, timestamp=NOW + number)
            assert producer.flush(60) == 0


class Session:
    """A share session in the group that has the topic's name. Ranges are (partition, first, last, delivery count)."""

    def __init__(self, cluster, name, partitions=1):
        self.connection = cluster.connect()
        self.member = {"group_id": name, "member_id": uuid.uuid4().hex[:21] + "A"}
        request = {"topics": [{"name": name, "topic_id": None}], "allow_auto_topic_creation": False,
                   "include_topic_authorized_operations": False}
        self.topic = ask_broker(self.connection, "Metadata", 12, request)["topics"][0]["topic_id"]
        self.partitions = range(partitions)
        self.epoch = 0
        self.batches = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.epoch = -1
        self.send("ShareAcknowledge", [], ACCEPT)
        self.connection.close()

    def send(self, api, held, verdict, **fields):
        def row(index):
            batches = [{"first_offset": first, "last_offset": last, "acknowledge_types": [verdict]}
                       for partition, first, last, _ in held if partition == index]
            return {"partition_index": index, "acknowledgement_batches": batches}

        topics = [{"topic_id": self.topic, "partitions": [row(index) for index in self.partitions]}]
        request = self.member | fields | {"share_session_epoch": self.epoch, "topics": topics}
        response = ask(self.connection, api, request)
        assert response["error_code"] == 0
        self.epoch += 1
        return [row for topic in response["responses"] for row in topic["partitions"]]

    def poll(self, records=1, releasing=()):
        rows = self.send("ShareFetch", releasing, RELEASE, max_wait_ms=500, min_bytes=1, max_bytes=1 << 20,
                         max_records=records, batch_size=records, forgotten_topics=[])
        self.batches = b"".join(row["records"] or b"" for row in rows)
        return [(row["partition_index"], *one.values()) for row in rows for one in row["acquired_records"]]

    def take(self, records=1):
        return until(lambda: self.poll(records), 60, "the member gets records")

    def acknowledge(self, held, verdict):
        assert not any(row["error_code"] for row in self.send("ShareAcknowledge", held, verdict))


def test_a_member_that_leaves_uses_an_attempt(cluster):
    create_queue(cluster, "left")
    for count in range(1, 6):
        with Session(cluster, "left") as member:
            assert member.take() == [(0, 0, 0, count)]


def test_a_fetch_prefers_other_records_to_those_that_it_releases(cluster):
    create_queue(cluster, "released", batches=2, records=10)
    with Session(cluster, "released") as member:
        first = member.take()
        assert first == [(0, 0, 9, 1)]
        assert member.poll(releasing=first) == [(0, 10, 19, 1)]
        assert member.take() == [(0, 0, 9, 2)]
        assert (member.poll(releasing=first) or member.take()) == [(0, 0, 9, 3)]


@pytest.mark.embedded_only
@pytest.mark.parametrize("limit", [2, 5])
def test_a_poison_record_fails_alone_across_partitions(cluster, limit):
    name = f"poison-{limit}"
    create_queue(cluster, name, partitions=3, records=8)
    configure(cluster, name, {"share.delivery.count.limit": str(limit)})
    poison = (1, 0)
    left = {(partition, offset) for partition in range(3) for offset in range(8)} - {poison}
    with Session(cluster, name, partitions=3) as member:
        held = []
        while len(held) < 3:
            held += member.take(100)
        member.acknowledge(held, RELEASE)
        while left:
            held = member.take(100)
            jobs = {(partition, offset) for partition, first, last, _ in held for offset in range(first, last + 1)}
            assert len(jobs) == 1 or all(count < limit for *_, count in held)
            member.acknowledge(held, RELEASE if poison in jobs else ACCEPT)
            if poison not in jobs:
                left -= jobs


@pytest.mark.embedded_only
@pytest.mark.parametrize("codec", ["none", "gzip", "zstd"])
def test_a_response_has_only_the_acquired_records_of_a_large_batch(cluster, codec):
    create_queue(cluster, codec, records=1000, codec=codec)
    with Session(cluster, codec) as member:
        assert member.take() == [(0, 0, 999, 1)]
        member.acknowledge([(0, 7, 8, 1), (0, 500, 500, 1)], RELEASE)
        assert member.take() == [(0, 7, 8, 2), (0, 500, 500, 2)]
        batch = MemoryRecords(member.batches).next_batch()
    assert batch.validate_crc() and len(member.batches) < 500
    assert [(one.offset, one.timestamp, one.value) for one in batch] == [
        (offset, NOW + offset, b"%100d" % offset) for offset in (7, 8, 500)]
