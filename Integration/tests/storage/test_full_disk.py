"""A broker with a full disk ends, like Kafka's when the last log directory fails. The others continue, and no
acknowledged record is lost. The disk is a small tmpfs."""

import contextlib

import confluent_kafka
import pytest

from support.waiting import until

pytestmark = pytest.mark.long


def test_a_full_disk_ends_only_its_own_broker(with_small_disk):
    """Method: an idempotent producer writes until the small disk is full and its broker has ended. This broker leads
    one partition and follows the others. The producer writes the same amount again. Then the disk gets more space, and
    the broker must recover completely."""
    cluster, disk = with_small_disk("48m")
    topic = "filling"
    cluster.create_topic(topic, partitions=3)
    assert disk.broker in {entry["leader"] for entry in cluster.partitions(topic).values()}
    acknowledged, failures = {}, []
    producer = confluent_kafka.Producer(
        {
            "bootstrap.servers": cluster.bootstrap, "acks": "all", "enable.idempotence": True, "linger.ms": 5,
            "topic.metadata.refresh.interval.ms": 500, "delivery.timeout.ms": 120_000, "log_level": 0,
        }
    )
    sent = 0

    def write(count):
        nonlocal sent
        for _ in range(count):
            number = sent
            sent += 1

            def delivered(error, message, number=number):
                if error:
                    failures.append(error)
                else:
                    acknowledged[message.partition(), message.offset()] = number

            producer.produce(topic, str(number).encode().ljust(4000), partition=number % 3, on_delivery=delivered)
            producer.poll(0)
        assert producer.flush(90) == 0 and not failures, failures[:3]

    def filled():
        write(1000)
        return cluster.process_id(disk.broker) is None

    until(filled, 120, "the broker with the small disk is gone", every=0)
    for broker in (1, 3):
        assert cluster.process_id(broker) is not None
    write(3000)
    until(
        lambda: all(sorted(entry["isr"]) == [1, 3] for entry in cluster.partitions(topic).values()), 60,
        "the others are in sync without it",
    )
    if cluster.engine == "embedded":
        assert "noSpace" in (disk.place.parent / "broker.log").read_text(), "its log says why"

    disk.resize("1g")
    cluster.start(disk.broker)
    cluster.wait_until_healthy()
    assert all(len(entry["isr"]) == 3 for entry in cluster.partitions(topic).values())
    write(300)

    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "check.crcs": True}
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, index, 0) for index in range(3)])
    found = {}
    while len(found) < sent:
        message = consumer.poll(30)
        assert message is not None and message.error() is None, message and message.error()
        found[message.partition(), message.offset()] = int(message.value())
    consumer.close()
    assert found == acknowledged
    assert sorted(found.values()) == list(range(sent))


@pytest.mark.embedded_only
def test_a_topic_can_be_deleted_when_the_disk_is_full(with_small_disk):
    """Apache Kafka's brokers do not start on a full disk, so nobody can delete anything there. Method: a topic and a
    file fill the disk of a broker that was killed. The broker starts again, and then the topic is deleted."""
    cluster, disk = with_small_disk("160m")
    for topic in ("large", "kept"):
        cluster.create_topic(topic, partitions=1)
    reserve = disk.place / ".disk_reserve"
    until(lambda: reserve.exists() and reserve.stat().st_size == 16 << 20, 60, "the broker has reserved some space")
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "log_level": 0})
    for _ in range(600):
        producer.produce("large", bytes(100_000))
        producer.poll(0)
    assert producer.flush(60) == 0

    cluster.kill(disk.broker)
    with contextlib.suppress(OSError), (disk.place / "filler").open("wb", buffering=0) as filler:
        while True:
            filler.write(bytes(1 << 20))
    cluster.start(disk.broker)
    log = disk.place.parent / "broker.log"
    until(lambda: "to=RUNNING" in log.read_text().partition("the disk is full")[2], 60, "the broker runs")
    cluster.command("topics", "delete", "large", "--bootstrap-servers", cluster.bootstrap)
    cluster.wait_until_healthy()
    outcomes = []
    producer.produce("kept", b"after", on_delivery=lambda error, _: outcomes.append(error))
    assert producer.flush(30) == 0 and outcomes == [None]
