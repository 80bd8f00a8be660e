"""Compaction of a topic while its cluster runs, restarts and accepts writes."""

import random

import confluent_kafka
import pytest

from support.cluster import BROKERS, Cluster
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

SEGMENT_BYTES = 1 << 20


@pytest.fixture
def cleaning(scratch):
    """A cluster that checks every half second for logs to compact."""
    with Cluster(
        scratch / "cleaning",
        properties=["log.retention.check.interval.ms=500", "log.flush.offset.checkpoint.interval.ms=500"],
    ) as cluster:
        yield cluster


def write(cluster, topic, keys):
    """Writes a record of 1 kB for each key. Returns the last value of each."""
    failures, last = [], {}
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "linger.ms": 5})
    for number, key in enumerate(keys):
        last[key] = f"{number} of {len(keys)}"
        producer.produce(
            topic, last[key].ljust(1000).encode(), key.encode(), partition=0,
            on_delivery=lambda error, _: error and failures.append(error),
        )
        producer.poll(0)
    assert producer.flush(60) == 0 and not failures, failures[:3]
    return last


def read_last_values(cluster, topic):
    """The last value of each key, and the number of records."""
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "check.crcs": True, "enable.partition.eof": True}
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    found, count = {}, 0
    while True:
        message = consumer.poll(30)
        assert message is not None
        if message.error():
            assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
            consumer.close()
            return found, count
        found[message.key().decode()] = message.value().decode().strip()
        count += 1


def test_a_log_is_compacted_into_several_segments(cleaning):
    """Method: compaction removes half of the records in twelve segments. Every broker creates several new segments, and
    continues after a restart. Each key keeps its last value."""
    topic = "profiles"
    cleaning.create_topic(
        topic, partitions=1,
        configs=[
            ("cleanup.policy", "compact"), ("segment.bytes", str(SEGMENT_BYTES)), ("min.cleanable.dirty.ratio", "0.01"),
        ],
    )
    chance = random.Random(1)
    keys = [f"hot {chance.randrange(500)}" if chance.random() < 0.6 else f"cold {n}" for n in range(12_000)]
    last = write(cleaning, topic, keys)
    processes = cleaning.process_ids()
    kept = len(last) * 1000
    for broker in BROKERS:
        until(lambda: cleaning.log_size(broker, topic) < kept + 2 * SEGMENT_BYTES, 60, f"broker {broker} compacts")
    assert cleaning.process_ids() == processes, "no broker ended"
    found, count = read_last_values(cleaning, topic)
    assert found == last and count < len(keys)

    cleaning.down()
    cleaning.up()
    # If the leader changed during the writes, the producer's repetitions could change their order.
    cleaning.elect_preferred_leaders()
    processes = cleaning.process_ids()
    last |= write(cleaning, topic, keys[:3000])
    for broker in BROKERS:
        until(lambda: cleaning.log_size(broker, topic) < kept + 2 * SEGMENT_BYTES, 60, f"broker {broker} compacts again")
    assert cleaning.process_ids() == processes, "no broker ended"
    assert read_last_values(cleaning, topic)[0] == last
