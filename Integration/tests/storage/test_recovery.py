"""After kill -9, a broker reads only the part of its logs after the recovery point."""

import re

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

SEGMENT_BYTES = 1 << 20


@pytest.fixture
def checkpointing(start_cluster):
    """A cluster that writes its recovery points every 200 ms."""
    return start_cluster(properties=["log.flush.offset.checkpoint.interval.ms=200"])


def recovery_point(cluster, broker, topic, partition=0):
    """The row of a partition in recovery-point-offset-checkpoint. The file has Kafka's format: version 0, a count,
    rows."""
    path = cluster.log_directory(broker) / "recovery-point-offset-checkpoint"
    if not path.exists():
        return 0
    version, count, *rows = path.read_text().splitlines()
    assert version == "0" and int(count) == len(rows)
    for row in rows:
        name, index, offset = row.split(" ")
        if (name, int(index)) == (topic, partition):
            return int(offset)
    return 0


def write(cluster, topic, records, size=1000):
    failures = []
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "linger.ms": 5})
    for number in range(records):
        producer.produce(
            topic, str(number).ljust(size).encode(), partition=0,
            on_delivery=lambda error, _: error and failures.append(error),
        )
        producer.poll(0)
    assert producer.flush(60) == 0 and not failures, failures[:3]


def read_back(cluster, topic, records):
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "check.crcs": True}
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    values = []
    while len(values) < records:
        message = consumer.poll(30)
        assert message is not None and message.error() is None, message and message.error()
        values.append(int(message.value()))
    consumer.close()
    return values


def test_only_the_log_after_the_recovery_point_is_scanned(checkpointing):
    """Method: write eight segments and kill the leader. Leaders and followers sync all but the last segment while they
    run. So the restarted broker scans at most two segments, and every record is there."""
    topic, records = "segments", 8000
    checkpointing.create_topic(topic, partitions=1, configs=[("segment.bytes", str(SEGMENT_BYTES))])
    write(checkpointing, topic, records)
    leader = checkpointing.leader(topic)
    follower = next(broker for broker in (1, 2, 3) if broker != leader)
    for broker in (leader, follower):
        until(lambda: recovery_point(checkpointing, broker, topic) > records * 3 // 4, 60, "the recovery point follows")
        checkpointing.kill(broker)
        checkpointing.start(broker)
        checkpointing.wait_until_healthy()
        log = (checkpointing.log_directory(broker).parent / "broker.log").read_text()
        opened = re.findall(r"partitions=(\d+) clean=false scanned_bytes=(\d+)", log)
        assert opened, "no unclean start was logged"
        assert 0 < int(opened[-1][1]) < 2 * SEGMENT_BYTES
    assert read_back(checkpointing, topic, records) == list(range(records))


@pytest.mark.parametrize("settings", [
    [("flush.messages", "1")], [("flush.ms", "200")], [("flush.messages", "2"), ("flush.ms", "200")],
], ids=["messages", "ms", "both"])
def test_flush_settings_sync_the_log(checkpointing, settings):
    """If a topic requires syncs, every replica does them. So its recovery point reaches the log's end while the broker
    runs."""
    topic = "synced-" + "-".join(name for name, _ in settings)
    checkpointing.create_topic(topic, partitions=1, configs=settings)
    write(checkpointing, topic, 100)
    for broker in (1, 2, 3):
        until(lambda: recovery_point(checkpointing, broker, topic) == 100, 60, f"broker {broker} has synced everything")


def test_a_compacted_log_is_complete_after_every_broker_was_killed(scratch):
    """Method: compaction leaves gaps between segments, no recovery point is on disk, and all brokers are killed at
    once. Afterwards every key must have its last value, and the log must have the same end."""
    cluster = Cluster(
        scratch / "compacted",
        properties=["log.flush.offset.checkpoint.interval.ms=3600000", "log.retention.check.interval.ms=500"],
    )
    topic, records = "compacted", 1200
    cluster.up()
    try:
        cluster.create_topic(
            topic, partitions=1,
            configs=[("cleanup.policy", "compact"), ("segment.bytes", str(SEGMENT_BYTES)),
                     ("min.cleanable.dirty.ratio", "0.01")],
        )
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": cluster.bootstrap, "acks": "all", "batch.num.messages": 1}
        )
        last = {}
        for number in range(records):
            key = "hot" if number % 3 == 0 else f"cold {number}"
            last[key] = number
            producer.produce(topic, str(number).ljust(4000).encode(), key=key, partition=0)
            producer.poll(0)
        assert producer.flush(60) == 0

        for broker in (1, 2, 3):
            until(lambda: cluster.log_size(broker, topic) < records * 3800, 30, f"broker {broker} compacts its log")
        for broker in (1, 2, 3):
            cluster.kill(broker)
        for broker in (1, 2, 3):
            cluster.start(broker)
        cluster.wait_until_healthy()
        # The client does not repeat its question for the log's end if the leader changes.
        cluster.elect_preferred_leaders()
        assert last_values(cluster, topic, records) == last
    finally:
        cluster.down()


def last_values(cluster, topic, end):
    """The last value of each key. Reads up to the log's end, which must be `end`."""
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "check.crcs": True, "enable.partition.eof": True}
    )
    partition = confluent_kafka.TopicPartition(topic, 0, 0)
    assert consumer.get_watermark_offsets(partition, 30) == (0, end)
    consumer.assign([partition])
    values = {}
    while (message := consumer.poll(30)) is not None and message.error() is None:
        values[message.key().decode()] = int(message.value())
    assert message is not None and message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF
    consumer.close()
    return values
