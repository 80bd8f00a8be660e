"""A group of librdkafka's consumers: members.py SERVERS MEMBERS PARTITIONS JOINS HEARTBEAT_SECONDS.

Each partition has a record, and the members have read it. Then one more member joins and leaves, again and again. Each
time it prints the seconds from the creation of that consumer to its first record. No offsets are committed, so that
there is a record to read without a producer that takes CPU time.
"""

import os
import random
import sys
import threading
import time

import confluent_kafka

SERVERS, (MEMBERS, PARTITIONS, JOINS) = sys.argv[1], map(int, sys.argv[2:5])
HEARTBEAT_SECONDS = float(sys.argv[5])
TOPIC = "joined"
shares = [0] * MEMBERS


def member() -> confluent_kafka.Consumer:
    settings = {"group.id": "librdkafka", "group.protocol": "consumer", "auto.offset.reset": "earliest"}
    settings |= {"bootstrap.servers": SERVERS, "enable.auto.offset.store": "false", "log_level": "0"}
    consumer = confluent_kafka.Consumer(settings)
    consumer.subscribe([TOPIC])
    return consumer


def stay(number: int) -> None:
    consumer = member()
    while True:
        consumer.poll(1)
        shares[number] = len(consumer.assignment())


def await_balance() -> None:
    while sum(shares) != PARTITIONS or max(shares) - min(shares) > 1:
        time.sleep(0.1)
    # The next member must not always come at the same time after the others' heartbeats.
    time.sleep(HEARTBEAT_SECONDS * random.uniform(0.2, 1.2))


producer = confluent_kafka.Producer({"bootstrap.servers": SERVERS, "log_level": 0})
for partition in range(PARTITIONS):
    producer.produce(TOPIC, b"record", partition=partition)
if producer.flush(120):
    sys.exit("the records were not written")
for place in range(MEMBERS):
    threading.Thread(target=stay, args=[place], daemon=True).start()
for _ in range(JOINS):
    await_balance()
    began, newcomer = time.monotonic(), member()
    while (record := newcomer.poll(1)) is None or record.error():
        pass
    print(time.monotonic() - began, flush=True)
    newcomer.close()
    time.sleep(HEARTBEAT_SECONDS * 0.4)
# The members still poll, so the interpreter must not free them.
os._exit(0)
