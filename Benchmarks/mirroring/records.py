"""The benchmark's producer."""

import random
import time

import confluent_kafka

RECORD_BYTES = 300


def produce(servers: str, count: int, rate: int | None) -> None:
    """Without a rate, as fast as it can."""
    settings = {"linger.ms": 5 if rate else 50, "queue.buffering.max.messages": 0, "log_level": 0}
    producer = confluent_kafka.Producer({"bootstrap.servers": servers, **settings})
    values, start = [random.randbytes(RECORD_BYTES) for _ in range(1000)], time.monotonic()
    for number in range(count):
        if rate and number % 50 == 0:
            time.sleep(max(0, start + number / rate - time.monotonic()))
            producer.poll(0)
        producer.produce("events", values[number % 1000], partition=number % 6)
    producer.flush()
