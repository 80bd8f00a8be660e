"""Saving and restoring a topic keeps its settings and all acknowledged records, or fails."""

import collections
import concurrent.futures
import itertools
import json
import subprocess
import threading

import pytest

from support.commands import ok, run
from support.paths import PROGRAM
from support.protocol.transactions import ManualProducer
from support.waiting import until

OLD = '{"key": "ada", "value": "old", "timestamp": 1000, "partition": 0}\n'


def commands(cluster):
    def call(*words, code=0, given=""):
        ended = run(PROGRAM, *words, "-b", cluster.bootstrap, given=given)
        assert ended.code == code, ended.error
        return ended.text + ended.error

    return call


@pytest.fixture
def cli(cluster):
    return commands(cluster)


@pytest.fixture
def file(tmp_path):
    return tmp_path / "saved.jsonl"


def records(cli, topic):
    return sorted(cli("consume", topic, "-e", "-f", "%p %o %d %K %k %V %v{hex} %h\\n").splitlines())


def settings(cli, topic):
    return json.loads(cli("topics", "describe", topic, "-o", "json"))[0]["configs"]


def test_records_that_the_topic_would_now_reject_are_restored_with_its_settings(cli, topic, file):
    cli("topics", "alter", topic, "-c", "retention.ms=-1", "-c", "streamsocial.balance=false")
    cli("produce", topic, "--allow-expired", given=OLD + '{"key": "gone", "value": null}\n')
    cli("produce", topic, given="x" * 5000 + "\n" + "no key\n" * 300)
    strict = ["cleanup.policy=compact", "max.message.bytes=500", "message.timestamp.type=LogAppendTime"]
    cli("topics", "alter", topic, "--yes", *[f"--config={setting}" for setting in strict])
    assert json.loads(cli("topics", "save", topic, file, "-o", "json"))["records"] == 303
    assert "303 records" in cli("topics", "restore", f"{topic}-2", file)
    assert records(cli, f"{topic}-2") == records(cli, topic)
    assert settings(cli, f"{topic}-2") == settings(cli, topic)
    assert "streamsocial.balance" in cli("topics", "describe", f"{topic}-2")


def test_a_retention_that_came_from_the_brokers_moves_with_the_topic(start_cluster, cli, file):
    source = commands(start_cluster(brokers=1, properties=["log.retention.ms=-1"]))
    source("topics", "create", "eternal")
    source("produce", "eternal", given=OLD)
    source("topics", "save", "eternal", file)
    cli("topics", "restore", "eternal", file, "-r", 3)
    assert "retention.ms" in cli("topics", "describe", "eternal")
    assert records(cli, "eternal") == records(source, "eternal")


def test_expired_records_are_restored_only_with_a_chosen_retention(cli, topic, file):
    # The new record keeps the segment alive.
    cli("produce", topic, "-p", 0, given="new\n")
    assert "older than retention.ms" in cli("produce", topic, given=OLD, code=1)
    cli("produce", topic, "--allow-expired", given=OLD)
    cli("topics", "save", topic, file)
    assert "--config retention.ms=-1" in cli("topics", "restore", f"{topic}-2", file, code=1)
    assert "2 records" in cli("topics", "restore", f"{topic}-2", file, "--config", "retention.ms=-1")
    printed = cli("consume", topic, "-e")
    assert "stopped after 0 records" in cli("produce", topic, given=printed, code=1)
    cli("produce", topic, "--allow-expired", given=printed)
    assert len(records(cli, topic)) == 4


def test_an_open_transaction_fails_the_backup_until_it_ends(cluster, cli, topic, file):
    producer = ManualProducer(cluster, topic, topic)
    producer.init()
    producer.begin(0, b"aborted")
    cli("produce", topic, "-p", 0, given="a\nb\n")
    held = "an open transaction holds back offsets 0 to 2"
    assert held in cli("topics", "save", topic, file, "--timeout", 2, code=3)
    assert list(file.parent.iterdir()) == []
    assert held in cli("consume", topic, "-e", "--timeout", 2, code=3)
    assert held in cli("consume", topic, "-e", "--values")
    assert producer.end(False) == 0
    assert "2 records" in cli("topics", "save", topic, file)


def test_a_backup_has_only_whole_transactions(cluster, cli, topic, tmp_path):
    producer = ManualProducer(cluster, topic, topic)
    producer.init()
    has_ended = threading.Event()

    def transact():
        for number in itertools.count():
            for partition in (0, 1, 2, 0):
                producer.begin(partition, b"%d" % number)
            assert producer.end(True) == 0
            if has_ended.is_set():
                return

    with concurrent.futures.ThreadPoolExecutor(1) as threads:
        writer = threads.submit(transact)
        try:
            until(lambda: cli("consume", topic, "-e", "--values"), 60, "a transaction is committed")
            for attempt in range(4):
                file = tmp_path / f"{attempt}.jsonl"
                assert "warning" not in cli("topics", "save", topic, file)
                values = [json.loads(line)["value"] for line in file.read_text().splitlines()[1:-1]]
                assert set(collections.Counter(values).values()) == {4}
        finally:
            has_ended.set()
        writer.result()


def test_a_damaged_file_creates_nothing_and_nothing_is_overwritten(cli, topic, file):
    cli("produce", topic, given="first\nsecond\n")
    cli("topics", "save", topic, file)
    assert "exists" in cli("topics", "save", topic, file, code=1)
    assert "exists" in cli("topics", "restore", topic, file, code=1)
    whole = file.read_text()
    lines = whole.splitlines(True)
    for text in ["", whole[:-5], "".join(lines[:-1]), "".join(lines[1:]), whole.replace("first", "First"), whole * 2]:
        file.write_text(text)
        assert str(file) in cli("topics", "restore", f"{topic}-2", file, code=1)
    assert f"{topic}-2" not in cli("topics", "list")


def test_consume_fails_if_its_output_is_lost(cluster, topic):
    ok(PROGRAM, "produce", topic, "-b", cluster.bootstrap, given="a\n")
    with open("/dev/full", "w") as full:
        words = [PROGRAM, "consume", topic, "-e", "-b", cluster.bootstrap]
        ended = subprocess.run(words, stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
    assert ended.returncode == 1 and "No space left" in ended.stderr


@pytest.mark.embedded_only
def test_a_saved_default_does_not_turn_fsync_off(start_cluster, cli, topic, file):
    cli("topics", "save", topic, file)
    assert json.loads(file.read_text().splitlines()[0])["defaults"]["flush.messages"] != "1"
    target = commands(start_cluster(brokers=1, sync=True))
    target("topics", "restore", topic, file, "-r", 1)
    assert "flush.messages" not in target("topics", "describe", topic)
