"""A repeated `repartition` copies each event once, whatever has happened to the old and the new topics."""

import json
import signal
import subprocess

import confluent_kafka
import pytest

from support import commands
from support.paths import PROGRAM
from support.platform.gateway import new_id

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def repartition(machine):
    words = ("repartition", "--partitions", 7, "--to-prefix", "v2.", "--once", "-b", machine.brokers, "-o", "json")
    return machine.command(*words)


def copied(machine):
    ended = repartition(machine)
    assert ended.code == 0, ended.error
    return json.loads(ended.text)["copied"]


def erase(machine):
    machine.verify()
    machine.ok("erase", "--now", "--timeout", 60, "-b", machine.brokers)


def post(machine, user, text):
    return machine.gateway.post({"type": "post", "user_id": user, "text": text})["post_id"]


def log_of(machine, topic):
    return machine.ok("consume", topic, "-e", "-b", machine.brokers)


def test_what_the_new_platform_has_erased_is_not_copied_again(start_platform):
    old = start_platform("old")
    kept = post(old, 8, "olivetag")
    post(old, 7, "quincelane")
    old.gateway.post({"type": "view", "user_id": 7, "post_id": kept, "millis": 900})
    assert copied(old) == 3
    new = start_platform("new", prefix="v2.")
    new.gateway.post({"type": "account_deleted", "user_id": 7})
    erase(new)

    assert copied(old) == 0
    post(old, 8, "plumstone")
    assert copied(old) == 1
    log = log_of(new, "v2.user-actions")
    assert (log.count("quincelane"), log.count("plumstone")) == (0, 1)
    new.ok("verify")


def test_what_the_old_platform_has_erased_is_not_copied_again(start_platform):
    old = start_platform("old")
    for user in range(3, 7):
        post(old, user, "quincelane")
        old.gateway.post({"type": "account_deleted", "user_id": user})
    assert copied(old) == 8
    erase(old)

    assert copied(old) == 0


def test_a_run_that_copies_nothing_writes_the_missing_checkpoint(start_platform):
    old = start_platform("old")
    post(old, 7, "quincelane")
    post(old, 14, "olivetag")
    assert copied(old) == 2
    old.down()
    # Leaves the copies without their checkpoint, as after an interruption.
    consumer = confluent_kafka.Consumer({"bootstrap.servers": old.brokers, "group.id": "test"})
    consumer.assign([confluent_kafka.TopicPartition("v2.user-actions", 0, 0)])
    first, second, checkpoint = consumer.consume(3, 30)
    consumer.close()
    assert {name for name, _ in checkpoint.headers()} == {"streamsocial_copied"}
    commands.ok(PROGRAM, "topics", "delete", "v2.user-actions", "-b", old.brokers)
    commands.ok(PROGRAM, "topics", "create", "v2.user-actions", "--partitions", 7, "-b", old.brokers)
    producer = confluent_kafka.Producer({"bootstrap.servers": old.brokers})
    for record in (first, second):
        producer.produce("v2.user-actions", record.value(), record.key(), 0, headers=record.headers())
    assert producer.flush(30) == 0

    assert copied(old) == 0
    assert log_of(old, "v2.user-actions").count("probe") == 1


@pytest.mark.parametrize("posts", [1, 30])
def test_a_recreated_source_is_refused(start_platform, posts):
    old = start_platform("old")
    for _ in range(5):
        post(old, 7, "quincelane")
    assert copied(old) == 5
    old.down()
    commands.ok(PROGRAM, "topics", "delete", "user-actions", "-b", old.brokers)
    again = start_platform("again")
    for _ in range(posts):
        post(again, 7, "olivetag")

    refusal = repartition(again)
    assert refusal.code != 0
    assert "was recreated or truncated after it was copied to v2.user-actions" in refusal.error


def create_topics(cluster, prefix):
    for name in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(prefix + name, partitions=1)


def produce_post(cluster, topic):
    event = {"id": new_id(), "type": "post", "user_id": 7, "text": "quincelane"}
    commands.ok(PROGRAM, "produce", topic, "--raw", "-b", cluster.bootstrap, given=json.dumps(event) + "\n")


def command(cluster, old, new):
    words = ["repartition", "--partitions", "1", "--topic-prefix", old, "--to-prefix", new]
    return [PROGRAM, *words, "-b", cluster.bootstrap]


def test_a_source_that_is_recreated_during_the_copy_is_refused(cluster):
    create_topics(cluster, "a.")
    for _ in range(3):
        produce_post(cluster, "a.user-actions")
    with subprocess.Popen(command(cluster, "a.", "b."), stderr=subprocess.PIPE, text=True) as copy:
        try:
            assert "are copied" in copy.stderr.readline()
            copy.send_signal(signal.SIGSTOP)
            commands.ok(PROGRAM, "topics", "delete", "a.user-actions", "-b", cluster.bootstrap)
            cluster.create_topic("a.user-actions", partitions=1)
            for _ in range(5):
                produce_post(cluster, "a.user-actions")
            copy.send_signal(signal.SIGCONT)
            assert "a.user-actions was recreated during the copy" in copy.communicate(timeout=90)[1]
        finally:
            copy.kill()
    assert "was recreated or truncated" in commands.run(*command(cluster, "a.", "b."), "--once").error


def test_copying_back_is_refused(cluster):
    create_topics(cluster, "c.")
    produce_post(cluster, "c.user-actions")
    commands.ok(*command(cluster, "c.", "d."), "--once")

    assert "d.user-actions has copies of c.user-actions" in commands.run(*command(cluster, "d.", "c."), "--once").error
    log = commands.ok(PROGRAM, "consume", "c.user-actions", "-e", "-b", cluster.bootstrap).text
    assert log.count("quincelane") == 1


def test_the_short_segments_of_a_running_erasure_are_not_inherited(cluster):
    create_topics(cluster, "e.")
    commands.ok(PROGRAM, "topics", "alter", "e.user-actions", "--config", "segment.ms=1000", "-b", cluster.bootstrap)
    commands.ok(*command(cluster, "e.", "f."), "--once")

    def describe(topic):
        return commands.ok(PROGRAM, "topics", "describe", topic, "-b", cluster.bootstrap).text

    assert ["segment.ms" in describe(topic) for topic in ("e.user-actions", "f.user-actions")] == [True, False]
