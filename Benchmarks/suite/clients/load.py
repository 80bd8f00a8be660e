"""Commits small transactions with librdkafka: load.py SERVERS PARTITIONS.

Each line of the input is an order: a number of producers, and seconds. It prints "ready" when they begin, and then the
number of commits and the seconds of the longest transaction. The process stays, so that a JVM stays warm.
"""

import functools
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka

SERVERS, PARTITIONS = sys.argv[1], int(sys.argv[2])
VALUE = bytes(300)


def commit(producer: confluent_kafka.Producer, number: int) -> None:
    producer.begin_transaction()
    for step in range(2):
        producer.produce("transfers", VALUE, partition=(number + step) % PARTITIONS)
    producer.commit_transaction()


def start(number: int) -> confluent_kafka.Producer:
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": SERVERS, "transactional.id": f"librdkafka-{number}", "linger.ms": 0, "log_level": 0}
    )
    producer.init_transactions(60)
    commit(producer, number)
    return producer


def run(end: float, producer: confluent_kafka.Producer, number: int) -> tuple[int, float]:
    """Its first and its last transaction do not count: one precedes the run, and one ends after it."""
    commits, longest, now = 0, 0.0, 0.0
    while now <= end:
        began = time.monotonic()
        commit(producer, number)
        now = time.monotonic()
        commits, longest = commits + (now <= end), max(longest, now - began)
    return commits, longest


def obey(count: int, seconds: float) -> None:
    with ThreadPoolExecutor(count) as threads:
        producers = list(threads.map(start, range(count)))
        print("ready", flush=True)
        results = list(threads.map(functools.partial(run, time.monotonic() + seconds), producers, range(count)))
    print(sum(commits for commits, _ in results), max(longest for _, longest in results), flush=True)


for order in sys.stdin:
    obey(int(order.split()[0]), float(order.split()[1]))
