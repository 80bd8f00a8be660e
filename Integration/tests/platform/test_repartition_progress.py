"""A repeated `repartition` copies each event once, whatever has happened to the old and the new topics."""

import json

import confluent_kafka
import pytest

from support import commands
from support.paths import PROGRAM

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
