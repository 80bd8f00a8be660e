"""What a consumer of old records gets, and what it leaves in the system's cache."""

import ctypes
import mmap
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka
import pytest

from support.waiting import until

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="needs posix_fadvise")]

RECORDS, RECORD_BYTES = 1500, 100_000


def cached_share(path):
    with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as memory:
        pages = (ctypes.c_ubyte * -(-len(memory) // mmap.PAGESIZE))()
        start = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(memory)))
        assert ctypes.CDLL(None).mincore(start, ctypes.c_size_t(len(memory)), pages) == 0
    return sum(page & 1 for page in pages) / len(pages)


@pytest.mark.may_skip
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


@pytest.mark.long
def test_a_follower_catches_up_while_consumers_read_old_records(whole):
    """New records end each of the follower's fetches before it has its turn for old ones."""
    for topic in ("missed", "busy"):
        whole.create_topic(topic, partitions=6)
    whole.kill(3)
    settings = {"bootstrap.servers": whole.bootstrap, "log_level": 0}
    producer = confluent_kafka.Producer({**settings, "linger.ms": 0})
    for number in range(RECORDS):
        producer.produce("missed", bytes(RECORD_BYTES), partition=0 if number % 2 else 1)
    assert producer.flush(60) == 0
    # What a broker has written before its start is old, also for followers.
    for broker in (1, 2):
        whole.kill(broker)
        whole.start(broker)
    until(lambda: all(len(one["isr"]) == 2 for one in whole.partitions("missed").values()), 60, "two are in sync")
    producer = confluent_kafka.Producer({**settings, "linger.ms": 0, "acks": 1})
    is_ending = False

    def write():
        while not is_ending:
            for partition in range(6):
                producer.produce("busy", b"new", partition=partition)
            producer.poll(0)
            time.sleep(0.001)

    def read():
        consumer = confluent_kafka.Consumer({**settings, "group.id": "unused", "enable.auto.commit": False})
        while not is_ending:
            consumer.assign([confluent_kafka.TopicPartition("missed", partition, 0) for partition in (0, 1)])
            for _ in range(RECORDS // 20):
                consumer.consume(10, 0.1)
        consumer.close()

    with ThreadPoolExecutor(5) as threads:
        jobs = [threads.submit(job) for job in (write, read, read, read, read)]
        try:
            whole.start(3)
            whole.wait_until_healthy(60)
        finally:
            is_ending = True
    for job in jobs:
        job.result()
