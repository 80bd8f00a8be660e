"""Brokers with a low limit for open files open the files of a partition only when they need them."""

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.paths import PROGRAM

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.fixture
def limited(scratch):
    """A cluster whose processes can each have at most 256 open files and connections."""
    program = scratch / "streamsocial-limited"
    program.write_text(f'#!/bin/sh\nulimit -n 256\nexec "{PROGRAM}" "$@"\n')
    program.chmod(0o755)
    with Cluster(scratch / "limited", program=program) as cluster:
        yield cluster


def write_to_each(cluster, topic, partitions, value):
    failures = []
    # Leaders change some seconds after a restart, and a repeated write must not be stored twice.
    settings = {"enable.idempotence": True, "linger.ms": 50}
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, **settings})
    for partition in range(partitions):
        producer.produce(
            topic, value, partition=partition, on_delivery=lambda error, _: error and failures.append(error)
        )
    assert producer.flush(60) == 0 and not failures, failures[:3]


def read_each(cluster, topic, partitions, count):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "unused"})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in range(partitions)])
    found = {}
    while sum(map(len, found.values())) < partitions * count:
        message = consumer.poll(30)
        assert message is not None and message.error() is None, message and message.error()
        found.setdefault(message.partition(), []).append(message.value())
    consumer.close()
    return found


def test_more_partitions_than_files(limited):
    """Method: write and read 250 partitions with three replicas each, before and after a restart."""
    topic, partitions = "many", 250
    limited.create_topic(topic, partitions=partitions)
    processes = limited.process_ids()
    write_to_each(limited, topic, partitions, b"first")
    assert limited.process_ids() == processes, "a broker ended"
    limited.down()
    limited.up()
    write_to_each(limited, topic, partitions, b"second")
    found = read_each(limited, topic, partitions, 2)
    assert len(found) == partitions and all(values == [b"first", b"second"] for values in found.values())
