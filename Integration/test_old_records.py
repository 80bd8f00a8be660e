"""What a consumer of old records leaves in the system's cache."""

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
