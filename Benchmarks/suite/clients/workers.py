"""The members of a share group, with librdkafka. Its argument is the servers.

A run takes two lines. After "TOPIC WORKERS alone|together RECORDS" it writes the records, and prints a line. After the
second line, the workers accept them. Then it prints the seconds, the longest time without a confirmation, and how many
workers have ever had a record. The group has the topic's name, and its workers stay until a run names another topic.
With `alone`, each batch and each poll has one record.
"""

import os
import sys
import threading
import time
from typing import NoReturn

from confluent_kafka import Message, Producer, ShareConsumer

VALUE = bytes(100)
PATIENCE_SECONDS = 120
FAILED, WRONG_EVENTS = 1, 11


def end(code: int, reason: object) -> NoReturn:
    print(reason, file=sys.stderr, flush=True)
    os._exit(code)


class Workers:
    def __init__(self, servers: str, topic: str, count: int, is_alone: bool) -> None:
        self.topic = topic
        common = {"bootstrap.servers": servers, "log_level": 2}
        # Batches have the size of Java's.
        batches = {"linger.ms": 100, "batch.size": 16384, "batch.num.messages": 1 if is_alone else 10_000}
        self.producer = Producer(common | batches | {"enable.idempotence": True, "queue.buffering.max.messages": 0})
        own = {"group.id": topic, "share.acknowledgement.mode": "explicit", "max.poll.records": 1 if is_alone else 500}
        # Nobody polls between the runs, which can be many minutes apart.
        own["max.poll.interval.ms"] = 86_400_000
        if is_alone:
            # Otherwise Apache Kafka reads the header of every batch in the backlog, for each record.
            own |= {"fetch.max.bytes": 1000, "message.max.bytes": 1000}
        # Acknowledgements wait behind a fetch that finds nothing, as at the end of each run.
        self.members = [ShareConsumer(common | own | {"fetch.wait.max.ms": 100}) for _ in range(count)]
        for member in self.members:
            member.subscribe([topic])
        self.busy: set[ShareConsumer] = set()
        # For each partition and offset that was answered: whether the answer was confirmed.
        self.answers: dict[tuple[int | None, int | None], bool] = {}
        self.written = 0
        self.last_confirmed = 0.0
        self.longest = 0.0
        self.lock = threading.Lock()

    def write(self, records: int) -> None:
        partitions = len(self.producer.list_topics(self.topic, 30).topics[self.topic].partitions)
        for number in range(records):
            self.producer.produce(self.topic, VALUE, partition=number % partitions)
        if self.producer.flush(PATIENCE_SECONDS):
            end(FAILED, "a record was not acknowledged")
        self.written += records

    def finish(self) -> str:
        began = time.monotonic()
        self.last_confirmed = began
        self.longest = 0
        threads = [threading.Thread(target=self.work, args=[member]) for member in self.members]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return f"{self.last_confirmed - began} {self.longest} {len(self.busy)}"

    def work(self, member: ShareConsumer) -> None:
        while len(self.answers) < self.written:
            if time.monotonic() - self.last_confirmed > PATIENCE_SECONDS:
                end(FAILED, f"{self.written - len(self.answers)} records were not delivered")
            held = list(member.poll(0.1))
            if not held:
                continue
            self.busy.add(member)
            for record in held:
                member.acknowledge(record)
            errors = member.commit_sync()
            self.note(held, bool(errors) and not any(errors.values()))

    def note(self, records: list[Message], is_confirmed: bool) -> None:
        with self.lock:
            for place in ((record.partition(), record.offset()) for record in records):
                if self.answers.get(place):
                    end(WRONG_EVENTS, f"a confirmed record came again: {place}")
                self.answers[place] = is_confirmed
            if is_confirmed:
                now = time.monotonic()
                self.longest = max(self.longest, now - self.last_confirmed)
                self.last_confirmed = now


def main(servers: str) -> None:
    threading.excepthook = lambda failure: end(FAILED, failure.exc_value)
    group: Workers | None = None
    while order := sys.stdin.readline():
        topic, count, manner, records = order.split()
        if group is None or group.topic != topic:
            for member in group.members if group else []:
                member.close()
            group = Workers(servers, topic, int(count), manner == "alone")
        group.write(int(records))
        print("ready", flush=True)
        sys.stdin.readline()
        print(group.finish(), flush=True)


main(sys.argv[1])
