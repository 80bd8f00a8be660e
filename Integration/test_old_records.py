"""What a consumer of old records gets, and what it leaves in the system's cache."""

import ctypes
import mmap
import os
import sys

import confluent_kafka
import pytest

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="needs posix_fadvise")]

RECORDS, RECORD_BYTES = 1500, 100_000


def cached_share(path):
    with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as memory:
        pages = (ctypes.c_ubyte * -(-len(memory) // mmap.PAGESIZE))()
        start = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(memory)))
        assert ctypes.CDLL(None).mincore(start, ctypes.c_size_t(len(memory)), pages) == 0
    return sum(page & 1 for page in pages) / len(pages)


def test_records_from_the_disk_arrive_whole_and_leave_the_cache_again(cluster):
    cluster.create_topic("old", partitions=1, replication_factor=1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
    for number in range(RECORDS):
        producer.produce("old", bytes([number % 256]) * RECORD_BYTES)
    assert producer.flush(60) == 0
    (segment,) = (cluster.log_directory(cluster.leader("old")) / "old-0").glob("*.log")
    with segment.open("rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    if cached_share(segment) > 0.5:
        pytest.skip("this file system keeps its files in memory")

    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "unused"})
    consumer.assign([confluent_kafka.TopicPartition("old", 0, 0)])
    for number in range(RECORDS):
        assert consumer.poll(30).value() == bytes([number % 256]) * RECORD_BYTES
    consumer.close()
    assert cached_share(segment) < 0.5


def test_aborted_records_stay_hidden_from_a_reader_that_is_far_behind(cluster):
    cluster.create_topic("mixed", partitions=1, replication_factor=1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "mixed"})
    producer.init_transactions(60)
    for number in range(21):
        producer.begin_transaction()
        for _ in range(15):
            producer.produce("mixed", bytes([number]) * RECORD_BYTES)
        assert producer.flush(60) == 0
        (producer.abort_transaction if number % 2 else producer.commit_transaction)(60)

    settings = {"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "isolation.level": "read_committed"}
    consumer = confluent_kafka.Consumer(settings)
    consumer.assign([confluent_kafka.TopicPartition("mixed", 0, 0)])
    committed = [number for number in range(0, 21, 2) for _ in range(15)]
    assert [consumer.poll(30).value()[0] for _ in committed] == committed
    consumer.close()
