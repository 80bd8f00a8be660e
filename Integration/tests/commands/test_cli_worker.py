"""`consume --share-group`, and the guide to queues."""

import json
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from support.cluster import Cluster
from support.commands import Ended, ok, run
from support.manual import blocks
from support.paths import PROGRAM
from support.waiting import until


def consume(cluster: Cluster, topic: str, *words: object) -> Ended:
    """A worker of the group that has the topic's name. Apache Kafka has no dead-letter topics."""
    group = ["--share-group", topic, "--no-dead-letters"]
    return run(PROGRAM, "consume", topic, *group, "-b", cluster.bootstrap, *words, limit=120)


def produce(cluster: Cluster, topic: str, *lines: str) -> None:
    ok(PROGRAM, "produce", topic, "-p", 0, "-K", ":", "-b", cluster.bootstrap, given="\n".join(lines))


def shell(cluster: Cluster) -> dict[str, str]:
    """An environment in which the guide's commands find the program and the cluster."""
    path = f"{pathlib.Path(PROGRAM).parent}:{os.environ['PATH']}"
    return {**os.environ, "PATH": path, "STREAMSOCIAL_CLUSTER": str(cluster.directory)}


@contextmanager
def running(cluster: Cluster, line: str, output: pathlib.Path) -> Iterator[None]:
    """Runs a worker, and then ends it with Ctrl-C."""
    with output.open("a") as file:
        worker = subprocess.Popen(f"exec {line}", shell=True, env=shell(cluster), stdout=file, stderr=file)
    try:
        yield
        worker.send_signal(signal.SIGINT)
        assert worker.wait(120) == 0, output.read_text()
    finally:
        worker.kill()


@pytest.mark.embedded_only
def test_the_guide_can_be_pasted(cluster: Cluster, tmp_path: pathlib.Path) -> None:
    def paste(block: str) -> str:
        ended = subprocess.run(
            ["sh", "-ec", block], cwd=tmp_path, env=shell(cluster), capture_output=True, text=True, timeout=120)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout

    commands = [block for block in blocks("guides/queues.md", "[a-z]*") if "streamsocial " in block]
    create, work, send, read, redrive = commands
    said = tmp_path / "said"
    paste(create)
    with running(cluster, work, said), running(cluster, work, said):
        until(lambda: said.read_text().count("Waiting for records") == 2, 120, "both workers have joined")
        paste(send)
        assert [paste(read)] == blocks("guides/queues.md", "text")
        mails = {"sent to ada@example.org", "sent to bob@example.org"}
        until(lambda: mails <= set(said.read_text().splitlines()), 120, "the mails are sent")
    paste(redrive)
    records = [json.loads(line) for line in paste("streamsocial consume mails -e").splitlines()]
    original, again = (record for record in records if record["value"] == "nobody")
    assert again["key"] == original["key"] == "order-2" and original["headers"][0] in again["headers"]


def test_a_new_group_gets_old_records_and_locks_only_those_that_it_prints(cluster: Cluster, topic: str) -> None:
    produce(cluster, topic, "a", "b", "c")
    first, second = consume(cluster, topic, "-n", 1), consume(cluster, topic, "-n", 2)
    assert "begins with its oldest record" in first.error and "continues where it stopped" in second.error
    records = [json.loads(line) for line in (first.text + second.text).splitlines()]
    assert [(record["value"], record["delivery_count"]) for record in records] == [("a", 1), ("b", 1), ("c", 1)]
    ok(PROGRAM, "produce", topic, "-f", "json", "-b", cluster.bootstrap, given=first.text)


@pytest.mark.parametrize("option", ["--share-group", "--group"])
def test_a_record_that_was_not_written_comes_again(cluster: Cluster, topic: str, option: str) -> None:
    produce(cluster, topic, "a")
    words = ["consume", topic, option, topic, "-n", "1", "--values", "-b", cluster.bootstrap]
    words += ["--no-dead-letters"] if option == "--share-group" else []
    reading, writing = os.pipe()
    os.close(reading)
    subprocess.run([PROGRAM, *words], stdout=writing, timeout=120, check=True)
    os.close(writing)
    assert ok(PROGRAM, *words, limit=120).text == "a\n"


def test_a_command_gets_its_record_again_after_a_failure(cluster: Cluster, topic: str) -> None:
    produce(cluster, topic, "ada:hello")
    missing = consume(cluster, topic, "--exec", "no-such-program")
    assert missing.code == 1 and "cannot run the command" in missing.error
    show = 'echo "$RECORD_TOPIC $RECORD_PARTITION $RECORD_OFFSET $RECORD_KEY $RECORD_DELIVERY_COUNT $(cat)"'
    ended = consume(cluster, topic, "-n", 2, "--exec", f'{show}; [ "$RECORD_DELIVERY_COUNT" = 2 ]')
    assert ended.text.splitlines() == [f"{topic} 0 0 ada {count} hello" for count in (1, 2)]
    assert "attempt 1: exit code 1; releasing it" in ended.error and "attempt 2" not in ended.error


@pytest.mark.long
def test_a_lock_lasts_until_ctrl_c(cluster: Cluster, tmp_path: pathlib.Path) -> None:
    """The command outlasts its first lock. Without renewals, the second worker would get the old record first."""
    topic = "slow"
    cluster.create_topic(topic, partitions=1)
    ok(PROGRAM, "groups", "config", topic, "share.record.lock.duration.ms=15000", "-b", cluster.bootstrap)
    produce(cluster, topic, "old")
    said = tmp_path / "said"
    job = """'trap "echo ended; exit" TERM; sleep 17; echo outlasted; sleep 600 & wait'"""
    with running(cluster, f"streamsocial consume {topic} --share-group {topic} --no-dead-letters --exec {job}", said):
        until(lambda: "outlasted" in said.read_text(), 120, "the command has outlasted a lock")
        produce(cluster, topic, "new")
        assert consume(cluster, topic, "-n", 1, "--values").text == "new\n"
    assert "ended" in said.read_text()
    assert consume(cluster, topic, "-n", 1, "--values").text == "old\n"


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("--share-group g --group g", "either --group or --share-group"),
        ("--share-group g -p 0", "--partitions does not work"),
        ("--share-group g -e", "--exit-at-end does not work"),
        ("--share-group g -o 5", "must be start or end"),
        ("--share-group g --exec true --values", "prints no records"),
        ("--exec true", "needs --share-group"),
        ("--share-group g --job-timeout 1", "needs --exec"),
        ("--grace-period 1", "needs --share-group"),
        ("--no-dead-letters", "needs --share-group"),
    ],
)
def test_options_that_do_not_fit_are_refused(words: str, reason: str, tmp_path: pathlib.Path) -> None:
    ended = run(PROGRAM, "consume", "jobs", *words.split(), "--data-dir", tmp_path)
    assert ended.code == 2 and reason in ended.error
