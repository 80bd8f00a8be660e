"""Activities that come and go in a cluster: topics, groups, and moving replicas."""

import contextlib
import sys
import threading
import time
import traceback

import confluent_kafka
import kafka
from confluent_kafka.admin import AdminClient

from .writers import client_settings, read_all


class Visitor(threading.Thread):
    """Repeats `visit` until it is stopped. If a visit fails, the soak test fails."""

    pause = 0.5

    def __init__(self, servers, random):
        super().__init__(daemon=True)
        self.servers, self.random = servers, random
        self.visits = 0
        self.failure = None
        self.ending = threading.Event()

    def run(self):
        while not self.ending.wait(self.pause) and not self.failure:
            try:
                self.visit(self.visits)
                self.visits += 1
            except Exception as error:  # `check` reports it, because exceptions in threads are lost.
                self.failure = error

    def stop(self):
        self.ending.set()
        self.join(180)

    def check(self):
        if self.failure:
            raise AssertionError(f"{type(self).__name__} {self.visits}: {self.failure}") from self.failure
        if self.is_alive():
            stack = "".join(traceback.format_stack(sys._current_frames()[self.ident]))
            raise AssertionError(f"{type(self).__name__} did not end:\n{stack}")
        return self.told.format(self.visits)

    def admin(self):
        return AdminClient(client_settings(self.servers))

    def python_admin(self):
        servers = self.servers.split(",")
        return contextlib.closing(kafka.KafkaAdminClient(bootstrap_servers=servers, request_timeout_ms=15_000))


def patiently(what, action, limit=90):
    """Repeats a command that failed because of an accident, as an operator would."""
    deadline = time.monotonic() + limit
    while True:
        try:
            return action()
        except (confluent_kafka.KafkaException, kafka.errors.KafkaError, AssertionError) as error:
            if time.monotonic() > deadline:
                raise AssertionError(f"{what}: {error}") from error
            time.sleep(0.3)


class Topics(Visitor):
    """Topics that are created, written, read and deleted, often with the name of an earlier topic."""

    told = "{:,} topics were created and deleted"
    records = 200

    def visit(self, number):
        name = f"visitor-{self.random.randrange(5)}"
        mark = b"%d " % number
        admin = self.admin()
        patiently(f"creating {name}", lambda: self.create(admin, name))
        producer = confluent_kafka.Producer(client_settings(self.servers, **{"acks": "all", "enable.idempotence": True}))
        errors = []
        for record in range(self.records):
            producer.produce(name, mark + b"%d" % record, partition=record % 2,
                             on_delivery=lambda error, _: error and errors.append(error))
        assert producer.flush(120) == 0 and not errors, f"writing {name}: {errors[:1]}"
        found = []
        read_all(self.servers, name, 2, lambda message: found.append(message.value()))
        assert sorted(found) == sorted(mark + b"%d" % record for record in range(self.records)), (
            f"{name} has {len(found)} records, some of an earlier topic: {[one for one in found if not one.startswith(mark)][:3]}"
        )
        patiently(f"deleting {name}", lambda: self.delete(admin, name))

    @staticmethod
    def create(admin, name):
        topic = confluent_kafka.admin.NewTopic(name, 2, 3)
        try:
            admin.create_topics([topic], request_timeout=15)[name].result()
        except confluent_kafka.KafkaException as error:
            # The answer to an earlier try may have been lost. Then the topic exists.
            if error.args[0].code() != confluent_kafka.KafkaError.TOPIC_ALREADY_EXISTS:
                raise

    @staticmethod
    def delete(admin, name):
        try:
            admin.delete_topics([name], request_timeout=15)[name].result()
        except confluent_kafka.KafkaException as error:
            if error.args[0].code() != confluent_kafka.KafkaError.UNKNOWN_TOPIC_OR_PART:
                raise
        deadline = time.monotonic() + 30
        while name in admin.list_topics(timeout=15).topics:
            assert time.monotonic() < deadline, f"{name} is still there"
            time.sleep(0.1)


class Groups(Visitor):
    """Groups that join, commit, read their offsets back, and are deleted."""

    told = "{:,} groups were created and deleted"

    def __init__(self, servers, random, topic):
        super().__init__(servers, random)
        self.topic = topic

    def visit(self, number):
        group = f"visitors-{number % 7}"
        settings = client_settings(
            self.servers, **{"group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                             # If a member's last request was lost in an accident, the next member must wait for this
                             # long.
                             "session.timeout.ms": 10_000}
        )
        place = confluent_kafka.TopicPartition(self.topic, 0, 1 + number)
        consumer = confluent_kafka.Consumer(settings)
        consumer.subscribe([self.topic])
        deadline = time.monotonic() + 90
        while not consumer.assignment():
            consumer.poll(0.2)
            assert time.monotonic() < deadline, f"{group}: no assignment"
        patiently(f"{group}: committing", lambda: consumer.commit(offsets=[place], asynchronous=False))
        consumer.close()
        consumer = confluent_kafka.Consumer(settings)
        found = patiently(f"{group}: asking for offsets", lambda: consumer.committed([place], timeout=10))[0].offset
        consumer.close()
        assert found == place.offset, f"{group} committed {place.offset} and found {found}"
        patiently(f"{group}: deleting", lambda: self.delete(group))

    def delete(self, group):
        # librdkafka 2.16 corrupts a reference count if the coordinator dies during an admin request.
        with self.python_admin() as admin:
            result = admin.delete_groups([group])[group]
        assert result in ("OK", "GroupIdNotFoundError"), result


class Moves(Visitor):
    """Replicas that move to other brokers and back."""

    told = "replicas were moved {:,} times"
    pause = 5

    def __init__(self, servers, random, topics):
        super().__init__(servers, random)
        self.topics = topics

    def visit(self, number):
        place = kafka.TopicPartition(self.random.choice(self.topics), self.random.randrange(3))
        brokers = [1, 2, 3]
        self.random.shuffle(brokers)
        # Sometimes only two replicas. The third one is copied again when it returns.
        wanted = brokers if number % 2 else brokers[:2]
        patiently(f"moving {place}", lambda: self.move(place, wanted))

    def move(self, place, brokers):
        with self.python_admin() as admin:
            admin.alter_partition_reassignments({place: brokers})
