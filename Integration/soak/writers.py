"""Writers of numbered records, which check the log at the end."""

import threading
import time

import confluent_kafka

from support.consumers import FREQUENT_REFRESH

# Longer than any accident, so every record is acknowledged in the end.
DELIVERY_LIMIT = 300


def client_settings(servers, **more):
    return {"bootstrap.servers": servers, "reconnect.backoff.max.ms": 500, "log_level": 2, **FREQUENT_REFRESH, **more}


def read_all(servers, topic, partitions, handle):
    """Passes every record of a topic to `handle`, from the first to the last offset, partition by partition and in
    order."""
    consumer = confluent_kafka.Consumer(
        client_settings(servers, **{"group.id": "unused", "enable.partition.eof": True, "check.crcs": True,
                                    "auto.offset.reset": "earliest"})
    )
    try:
        consumer.assign(
            [confluent_kafka.TopicPartition(topic, number, confluent_kafka.OFFSET_BEGINNING) for number in range(partitions)]
        )
        ended, last = set(), time.monotonic()
        while len(ended) < partitions:
            messages = consumer.consume(1000, timeout=0.2)
            last = time.monotonic() if messages else last
            assert time.monotonic() - last < 60, f"{topic}: reading back stopped"
            for message in messages:
                if message.error() is None:
                    handle(message)
                elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
                    ended.add(message.partition())
                else:
                    raise AssertionError(f"{topic}: {message.error()}")
    finally:
        consumer.close()


class Writer(threading.Thread):
    """Writes `rate` records per second, idempotent and with acks=all, until it is stopped."""

    partitions = 3

    def __init__(self, servers, topic, rate):
        super().__init__(daemon=True)
        self.servers, self.topic, self.rate = servers, topic, rate
        self.producer = confluent_kafka.Producer(
            client_settings(servers, **{"acks": "all", "enable.idempotence": True, "linger.ms": 20,
                                        "topic.metadata.refresh.interval.ms": 1000,
                                        "delivery.timeout.ms": DELIVERY_LIMIT * 1000})
        )
        self.written = 0
        self.acknowledged = 0
        self.errors = []
        self.ending = threading.Event()
        self.last_acknowledged = time.monotonic()
        self.longest_silence = 0.0

    def run(self):
        began = time.monotonic()
        while not self.ending.is_set():
            due = int((time.monotonic() - began) * self.rate)
            # Records that an outage has delayed are not sent in one burst afterwards.
            if due - self.written > self.rate:
                began += (due - self.written) / self.rate - 1
                due = self.written + self.rate
            while self.written < due and len(self.producer) < 50_000:
                self.write(self.written)
                self.written += 1
            self.producer.poll(0.02)
        self.left = self.producer.flush(DELIVERY_LIMIT)

    def send(self, partition, key, value):
        def delivered(error, message):
            if error:
                self.errors.append(f"{error}")
                return
            now = time.monotonic()
            self.longest_silence = max(self.longest_silence, now - self.last_acknowledged)
            self.last_acknowledged = now
            self.acknowledged += 1
            self.was_acknowledged(message)

        self.producer.produce(self.topic, value, key, partition=partition, on_delivery=delivered)

    def was_acknowledged(self, message):
        """Lets subclasses remember what they need for their check."""

    def stop(self):
        self.ending.set()
        self.join(DELIVERY_LIMIT + 30)
        assert not self.is_alive() and self.left == 0, f"{self.topic}: not everything was acknowledged"
        assert not self.errors, f"{self.topic}: {len(self.errors)} writes failed, first: {self.errors[0]}"


class Kept(Writer):
    """Numbered records in a topic that keeps everything. Each must be there once and in order."""

    pad = b"." * 200

    def write(self, number):
        self.send(number % self.partitions, None, b"%d %s" % (number, self.pad))

    def check(self):
        expected = list(range(self.partitions))

        def compare(message):
            number = int(message.value().split(b" ", 1)[0])
            partition = message.partition()
            assert number == expected[partition], (
                f"{self.topic}-{partition} has {number} at offset {message.offset()} instead of {expected[partition]}"
            )
            expected[partition] += self.partitions

        read_all(self.servers, self.topic, self.partitions, compare)
        counted = sum(number // self.partitions for number in expected)
        assert counted == self.written, f"{self.topic}: {counted} of {self.written} acknowledged records are there"
        return f"{counted:,} records there, once and in order"


class Expiring(Kept):
    """The same in a topic that soon deletes its records. A reader must see every record before that."""

    def __init__(self, servers, topic, rate):
        super().__init__(servers, topic, rate)
        self.next = list(range(self.partitions))
        self.passed_over = 0
        self.failure = None
        self.reader = threading.Thread(target=self.read, daemon=True)

    def start(self):
        super().start()
        self.reader.start()

    def read(self):
        try:
            self.follow()
        except Exception as error:  # `check` reports it, because exceptions in threads are lost.
            self.failure = error

    def follow(self):
        consumer = confluent_kafka.Consumer(
            client_settings(self.servers, **{"group.id": "unused", "check.crcs": True, "auto.offset.reset": "earliest"})
        )
        consumer.assign([confluent_kafka.TopicPartition(self.topic, number, 0) for number in range(self.partitions)])
        while not self.is_done():
            for message in consumer.consume(1000, timeout=0.5):
                if message.error():
                    continue  # The leader has changed. The client continues by itself.
                number, partition = int(message.value().split(b" ", 1)[0]), message.partition()
                gap = number - self.next[partition]
                assert gap >= 0, f"{self.topic}-{partition}: {number} was repeated at offset {message.offset()}"
                assert gap == 0, f"{self.topic}-{partition}: {gap // self.partitions} records before {number} are missing"
                self.next[partition] = number + self.partitions
        consumer.close()

    def is_done(self):
        return not self.is_alive() and sum(number // self.partitions for number in self.next) >= self.written

    def check(self):
        self.reader.join(60)
        if self.failure:
            raise self.failure
        assert not self.reader.is_alive(), f"{self.topic}: the reader has {self.next} of {self.written} records"
        return f"{self.written:,} records read before they expired"


class LastValues(Writer):
    """Keys that are changed and deleted in a compacted topic. Each key must have its last value, and deleted keys must
    have none."""

    keys = 2000

    def __init__(self, servers, topic, rate, random):
        super().__init__(servers, topic, rate)
        self.random = random
        self.last = {}
        self.pad = b"." * 400

    def write(self, number):
        # A few keys change all the time, and others seldom.
        key = int(self.keys * self.random.random() ** 3)
        value = None if self.random.random() < 0.1 else b"%d %s" % (number, self.pad)
        self.last[key] = number if value else None
        self.send(key % self.partitions, b"%d" % key, value)

    def check(self):
        found, offsets = {}, [-1] * self.partitions

        def fold(message):
            assert message.offset() > offsets[message.partition()], f"{self.topic}: offsets decrease"
            offsets[message.partition()] = message.offset()
            value = message.value()
            found[int(message.key())] = int(value.split(b" ", 1)[0]) if value else None

        read_all(self.servers, self.topic, self.partitions, fold)
        wrong = {key: (value, found.get(key)) for key, value in self.last.items() if found.get(key) != value}
        assert not wrong, f"{self.topic}: {len(wrong)} of {len(self.last)} keys, written and found: {dict(list(wrong.items())[:3])}"
        return f"{len(self.last):,} keys have their last of {self.written:,} values"
