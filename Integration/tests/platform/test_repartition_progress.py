"""A repeated `repartition` copies each event once, whatever has happened to the old and the new topics."""

import contextlib
import json
import random
import re
import shutil
import signal
import subprocess
import time

import confluent_kafka
import confluent_kafka.admin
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
    ended = machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers)
    has_old_topics = bool(machine.environment["STREAMSOCIAL_TOPIC_PREFIX"])
    assert ended.code == (10 if has_old_topics else 0), ended.error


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


def records_of(machine, topic):
    settings = {"bootstrap.servers": machine.brokers, "group.id": "test", "enable.partition.eof": True}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        partitions = set(consumer.list_topics(topic, 30).topics[topic].partitions)
        consumer.assign([confluent_kafka.TopicPartition(topic, number, 0) for number in partitions])
        records = []
        while partitions:
            record = consumer.poll(30)
            if record.error():
                partitions.discard(record.partition())
            else:
                records.append(record)
        return records


def produce(servers, topic, value, **fields):
    producer = confluent_kafka.Producer({"bootstrap.servers": servers, "message.max.bytes": 2 << 20})
    errors = []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **fields)
    producer.flush(30)
    assert errors == [None]


def copy_without_checkpoint(old):
    """Leaves the new topic as an interruption does."""
    count = copied(old)
    old.down()
    copies = [record for record in records_of(old, "v2.user-actions") if b"probe" not in record.value()]
    assert len(copies) == count > 0
    commands.ok(PROGRAM, "topics", "delete", "v2.user-actions", "--force", "-b", old.brokers)
    settings = ["--partitions", 7, "--config", "retention.ms=-1"]
    commands.ok(PROGRAM, "topics", "create", "v2.user-actions", *settings, "-b", old.brokers)
    for copy in copies:
        place = {"key": copy.key(), "partition": copy.partition(), "timestamp": copy.timestamp()[1]}
        produce(old.brokers, "v2.user-actions", copy.value(), headers=copy.headers(), **place)


def test_a_run_that_copies_nothing_writes_the_missing_checkpoint(start_platform):
    old = start_platform("old")
    post(old, 7, "quincelane")
    post(old, 14, "olivetag")
    copy_without_checkpoint(old)

    assert copied(old) == 0
    assert log_of(old, "v2.user-actions").count("probe") == 1


def test_an_erased_copy_without_a_checkpoint_is_not_repeated(start_platform):
    old = start_platform("old")
    post(old, 7, "quincelane")
    old.gateway.post({"type": "follow", "user_id": 7, "target_id": 8})
    invalid = {"type": "post", "user_id": 7, "txt": "olivetag"}
    produce(old.brokers, "user-actions", json.dumps(invalid), key="7", partition=1)
    copy_without_checkpoint(old)
    new = start_platform("new", prefix="v2.")
    new.gateway.post({"type": "account_deleted", "user_id": 7})
    erase(new)

    assert copied(old) == 0


def test_an_original_that_is_erased_after_a_copy_without_a_checkpoint_is_not_repeated(start_platform):
    old = start_platform("old")
    for user in range(3, 7):
        old.gateway.post({"type": "follow", "user_id": user, "target_id": 8})
        old.gateway.post({"type": "mute", "user_id": user, "target_id": 9})
    copy_without_checkpoint(old)
    old.up()
    for user in range(3, 7):
        old.gateway.post({"type": "account_deleted", "user_id": user})
    erase(old)

    assert copied(old) == 4


def test_the_lost_tail_of_an_erased_partition_is_copied_again(start_platform):
    old = start_platform("old")
    deleted = post(old, 7, "quincelane")
    assert copied(old) == 1
    new = start_platform("new", prefix="v2.")
    new.gateway.post({"type": "delete", "user_id": 7, "post_id": deleted})
    erase(new)
    post(old, 7, "olivetag")
    # The checkpoint of a copy that is gone.
    (lost,) = (record for record in records_of(old, "user-actions") if b"olivetag" in record.value())
    checkpoint = {"streamsocial_copied": f"user-actions@{lost.partition()}@{lost.offset()}@{lost.timestamp()[1]}"}
    produce(old.brokers, "v2.user-actions", json.dumps({"id": new_id(), "type": "probe"}), headers=checkpoint)

    assert copied(old) == 1
    log = log_of(new, "v2.user-actions")
    assert (log.count("quincelane"), log.count("olivetag")) == (0, 1)


@pytest.mark.parametrize("posts", [1, 30])
def test_a_recreated_source_is_refused(start_platform, posts):
    old = start_platform("old")
    for _ in range(5):
        post(old, 7, "quincelane")
    assert copied(old) == 5
    old.down()
    commands.ok(PROGRAM, "topics", "delete", "user-actions", "--force", "-b", old.brokers)
    again = start_platform("again")
    for _ in range(posts):
        post(again, 7, "olivetag")

    refusal = repartition(again)
    assert refusal.code != 0
    assert "was recreated or truncated after it was copied to v2.user-actions" in refusal.error


def create_topics(cluster, prefix):
    for name in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(prefix + name, partitions=1, replication_factor=1, configs=[("retention.ms", "-1")])


def produce_post(cluster, topic, text="quincelane", **fields):
    event = {"id": new_id(), "type": "post", "user_id": 7, "text": text}
    produce(cluster.bootstrap, topic, json.dumps(event), **fields)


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
            commands.ok(PROGRAM, "topics", "delete", "a.user-actions", "--force", "-b", cluster.bootstrap)
            cluster.create_topic("a.user-actions", partitions=1)
            for _ in range(5):
                produce_post(cluster, "a.user-actions")
            copy.send_signal(signal.SIGCONT)
            assert "a.user-actions was recreated during the copy" in copy.communicate(timeout=90)[1]
        finally:
            copy.kill()
    assert "was recreated or truncated" in commands.run(*command(cluster, "a.", "b."), "--once").error


@pytest.mark.parametrize("posts", [0, 5])
def test_a_source_that_is_truncated_during_the_copy_is_refused(start_cluster, tmp_path, posts):
    cluster = start_cluster(brokers=1)
    create_topics(cluster, "a.")
    produce_post(cluster, "a.user-actions")
    commands.ok(*command(cluster, "a.", "b."), "--once")
    log = cluster.log_directory(1)
    cluster.down()
    shutil.copytree(log, tmp_path / "backup")
    cluster.up()
    for _ in range(2):
        produce_post(cluster, "a.user-actions")
    with subprocess.Popen(command(cluster, "a.", "b."), stderr=subprocess.PIPE, text=True) as copy:
        try:
            assert "are copied" in copy.stderr.readline()
            copy.send_signal(signal.SIGSTOP)
            cluster.down()
            shutil.rmtree(log)
            shutil.copytree(tmp_path / "backup", log)
            cluster.up()
            for _ in range(posts):
                produce_post(cluster, "a.user-actions")
            copy.send_signal(signal.SIGCONT)
            assert "a.user-actions-0 was truncated during the copy" in copy.communicate(timeout=90)[1]
        finally:
            copy.kill()


def test_expired_copies_are_not_repeated(cluster):
    create_topics(cluster, "g.")
    produce_post(cluster, "g.content-interactions", timestamp=int((time.time() - 7200) * 1000))
    alter = [PROGRAM, "topics", "alter", "g.content-interactions", "-b", cluster.bootstrap]
    commands.ok(*alter, "--config", "retention.ms=3600000", "--yes")
    # Keeps the source's segment from expiring.
    produce(cluster.bootstrap, "g.content-interactions", json.dumps({"id": new_id(), "type": "probe"}))
    commands.ok(*command(cluster, "g.", "h."), "--once")
    # Removes the copy and its checkpoint, as retention would at its next check.
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.bootstrap})
    for deletion in admin.delete_records([confluent_kafka.TopicPartition("h.content-interactions", 0, 2)]).values():
        deletion.result(30)
    produce_post(cluster, "g.content-interactions", "olivetag")

    commands.ok(*command(cluster, "g.", "h."), "--once")
    log = commands.ok(PROGRAM, "consume", "h.content-interactions", "-e", "-b", cluster.bootstrap).text
    assert (log.count("quincelane"), log.count("olivetag")) == (0, 1)


def test_a_record_near_the_size_limit_names_the_setting_that_lets_it_pass(cluster):
    create_topics(cluster, "i.")
    alter = [PROGRAM, "topics", "alter", "-b", cluster.bootstrap, "--config"]
    commands.ok(*alter, "max.message.bytes=10080", "i.user-actions")
    produce(cluster.bootstrap, "i.user-actions", random.Random(1).randbytes(10_000))

    refusal = commands.run(*command(cluster, "i.", "j."), "--once").error
    size = re.search(r"Raise max.message.bytes of j.user-actions to (\d+)", refusal)[1]
    commands.ok(*alter, f"max.message.bytes={size}", "j.user-actions")
    assert "this run: 1" in commands.ok(*command(cluster, "i.", "j."), "--once").text


@pytest.mark.parametrize(
    "name, wrong, right",
    [
        ("retention.ms", 604800000, -1),
        ("retention.bytes", 1 << 20, -1),
        ("cleanup.policy", "compact", "delete"),
        ("message.timestamp.type", "LogAppendTime", "CreateTime"),
    ],
)
def test_an_existing_target_that_would_not_keep_the_copies_is_refused(cluster, name, wrong, right):
    old, new = f"old.{wrong}.", f"new.{wrong}."
    create_topics(cluster, old)
    cluster.create_topic(new + "user-actions", partitions=1, configs={"retention.ms": "-1", name: str(wrong)})
    produce_post(cluster, old + "user-actions")

    assert f"Set {name}={right} on it" in commands.run(*command(cluster, old, new), "--once").error
    alter = [PROGRAM, "topics", "alter", new + "user-actions", "-b", cluster.bootstrap]
    commands.ok(*alter, "--config", f"{name}={right}")
    assert "this run: 1" in commands.ok(*command(cluster, old, new), "--once").text


def test_a_missing_source_is_named(cluster):
    assert "there is no topic k.user-actions to copy" in commands.run(*command(cluster, "k.", "l.")).error


def test_copying_back_is_refused(cluster):
    create_topics(cluster, "c.")
    produce_post(cluster, "c.user-actions")
    commands.ok(*command(cluster, "c.", "d."), "--once")

    back = [*command(cluster, "d.", "c."), "--once"]
    assert "c.user-actions has events of another platform" in commands.run(*back).error
    log = commands.ok(PROGRAM, "consume", "c.user-actions", "-e", "-b", cluster.bootstrap).text
    assert log.count("quincelane") == 1
    commands.ok(PROGRAM, "topics", "delete", "c.user-actions", "--force", "-b", cluster.bootstrap)
    assert "d.user-actions has copies of c.user-actions" in commands.run(*back).error


def test_the_short_segments_of_a_running_erasure_are_not_inherited(cluster):
    create_topics(cluster, "e.")
    commands.ok(PROGRAM, "topics", "alter", "e.user-actions", "--config", "segment.ms=1000", "-b", cluster.bootstrap)
    commands.ok(*command(cluster, "e.", "f."), "--once")

    def describe(topic):
        return commands.ok(PROGRAM, "topics", "describe", topic, "-b", cluster.bootstrap).text

    assert ["segment.ms" in describe(topic) for topic in ("e.user-actions", "f.user-actions")] == [True, False]


def test_the_topics_of_another_platform_are_refused(cluster):
    for prefix in ("mine.", "theirs."):
        create_topics(cluster, prefix)
        produce_post(cluster, prefix + "user-actions", text=f"{prefix}word")

    ended = commands.run(*command(cluster, "mine.", "theirs."), "--once")

    assert "theirs.user-actions has events of another platform" in ended.error
    log = commands.ok(PROGRAM, "consume", "theirs.user-actions", "-e", "-b", cluster.bootstrap).text
    assert "mine.word" not in log
