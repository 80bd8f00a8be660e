"""`produce`, `consume` and `groups` never skip or change records silently."""

import contextlib
import json
import os
import select
import signal
import socket
import subprocess
import sys

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.paths import PROGRAM
from support.waiting import until

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="needs Linux's pipes")]

PROPERTIES = [
    "offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=1", "group.initial.rebalance.delay.ms=0",
]


@pytest.fixture(scope="module")
def cluster(scratch):
    with Cluster(scratch / "cluster", brokers=1, properties=PROPERTIES) as cluster:
        yield cluster


@pytest.fixture
def topic(cluster, tmp_path):
    cluster.create_topic(tmp_path.name, 1, 1)
    return tmp_path.name


@pytest.fixture
def cli(cluster):
    def call(*words, may_fail=False, **options):
        return (run if may_fail else ok)(PROGRAM, *words, "-b", cluster.bootstrap, **options)

    return call


@contextlib.contextmanager
def started(cluster, *words, **streams):
    with subprocess.Popen([PROGRAM, *words, "-b", cluster.bootstrap], **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def read(descriptor, count):
    assert select.select([descriptor], [], [], 60)[0]
    return os.read(descriptor, count)


def add_partition(cli, topic):
    cli("topics", "add-partitions", topic, "-n", 1)
    until(lambda: cli("consume", topic, "-p", 1, "-e", may_fail=True).code == 0, 60, "the partition exists")


@pytest.mark.parametrize("kind", ["pipe", "socket"])
def test_a_group_commits_only_what_its_reader_has_read(cluster, cli, topic, kind):
    cli("produce", topic, given="a\nb\nc")
    words = ["consume", topic, "-g", topic, "-e", "--values"]
    source, sink = os.pipe() if kind == "pipe" else (end.detach() for end in socket.socketpair())
    with started(cluster, *words, stdout=sink) as process:
        os.close(sink)
        assert read(source, 2) + read(source, 1) == b"a\nb"
        os.close(source)
        process.wait(60)
    assert cli(*words).text in ("b\nc\n", "a\nb\nc\n")


def test_a_group_skips_to_the_end_only_once(cli, topic):
    words = ["consume", topic, "-g", topic, "-o", "end", "-e", "--values"]
    cli("produce", topic, given="old")
    assert cli(*words).text == ""
    cli("produce", topic, given="new")
    assert cli(*words).text == "new\n"


@pytest.mark.parametrize("has_records", [False, True])
def test_an_active_group_skips_to_the_end_only_once(cluster, cli, topic, has_records):
    other = f"{topic}.other"
    cluster.create_topic(other, 1, 1)
    cli("produce", other, given="a")
    if has_records:
        cli("produce", topic, given="old\nold")
    words = ["consume", topic, "-g", topic, "-o", "end", "-e", "--values"]
    with started(cluster, "consume", other, "-g", topic, "--values", stdout=subprocess.PIPE) as member:
        assert read(member.stdout.fileno(), 2) == b"a\n"
        assert cli(*words).text == ""
        cli("produce", topic, given="new")
        assert cli(*words).text == "new\n"


def test_a_reader_follows_added_partitions(cluster, cli, topic):
    cli("produce", topic, given="a")
    with started(cluster, "consume", topic, "-o", "start", "--values", stdout=subprocess.PIPE) as process:
        assert read(process.stdout.fileno(), 2) == b"a\n"
        add_partition(cli, topic)
        cli("produce", topic, "-p", 1, given="b")
        assert read(process.stdout.fileno(), 2) == b"b\n"


def test_a_reader_fails_if_its_topic_is_recreated(cluster, cli, topic):
    cli("produce", topic, given="a")
    words = ["consume", topic, "-o", "start", "--values", "--timeout", "300"]
    with started(cluster, *words, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        assert read(process.stdout.fileno(), 2) == b"a\n"
        process.send_signal(signal.SIGSTOP)
        cli("topics", "delete", topic)
        cluster.create_topic(topic, 1, 1)
        cli("produce", topic, given="b\nc")
        process.send_signal(signal.SIGCONT)
        assert process.wait(60) != 0 and topic.encode() in process.stderr.read()


def test_the_lag_names_partitions_without_a_committed_offset(cli, topic):
    cli("groups", "seek", topic, "--topics", topic, "--to", "end")
    add_partition(cli, topic)
    cli("produce", topic, "-p", 1, given="a")
    text = cli("groups", "describe", topic).text
    assert "some partitions unknown" in text and f"{topic}-1" in text
    described = json.loads(cli("groups", "describe", topic, "-o", "json").text)
    assert described["uncommitted"] == [{"topic": topic, "partition": 1}] and len(described["offsets"]) == 1


@pytest.mark.long
def test_an_incomplete_list_of_groups_is_an_error(start_cluster):
    cluster = start_cluster(properties=[*PROPERTIES, "offsets.topic.replication.factor=1"])
    cluster.create_topic("posts")
    ok(PROGRAM, "groups", "seek", "readers", "--topics", "posts", "--to", "end", "-b", cluster.bootstrap)
    cluster.kill(cluster.coordinator("readers"))

    def is_reported():
        listed = run(PROGRAM, "groups", "list", "-b", cluster.bootstrap)
        assert listed.code != 0 and listed.text == ""
        return "has no leader" in listed.error

    until(is_reported, 60, "the broker is fenced")


def test_a_group_reader_names_an_open_transaction(cluster, cli, topic):
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "transactional.id": topic, "transaction.timeout.ms": 600_000})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(topic, b"open")
    assert producer.flush(60) == 0
    assert "an open transaction holds back" in cli("consume", topic, "-g", topic, "-e").error


def test_internal_topics_cannot_get_more_partitions(cluster, cli, topic):
    confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": topic}).init_transactions(60)
    cli("groups", "seek", topic, "--share", "--topics", topic, "--to", "start")
    for name in ("__consumer_offsets", "__share_group_state", "__transaction_state"):
        assert "INVALID_PARTITIONS" in cli("topics", "add-partitions", name, "-n", 1, may_fail=True).error


def test_a_full_output_is_an_error(cluster):
    with open("/dev/full", "w") as full, started(cluster, "topics", "list", stdout=full) as process:
        assert process.wait(60) == 1


def test_a_non_blocking_output_gets_everything(cluster, cli, topic):
    cli("produce", topic, given="x" * 900_000)
    source, sink = os.pipe()
    os.set_blocking(sink, False)
    with started(cluster, "consume", topic, "-e", "--values", stdout=sink), open(source, "rb") as output:
        until(lambda: not select.select([], [sink], [], 0)[1], 60, "the pipe is full")
        os.close(sink)
        assert len(output.read()) == 900_001


def test_produce_writes_everything_although_its_output_is_closed(cluster, cli, topic, tmp_path):
    (tmp_path / "line").write_text("a\n")
    source, sink = os.pipe()
    os.close(source)
    with started(cluster, "produce", topic, "line", "line", cwd=tmp_path, stdout=sink) as process:
        os.close(sink)
        assert process.wait(60) == 0
    assert cli("consume", topic, "-e", "--values").text == "a\na\n"


def test_a_field_spans_lines_only_with_binary(cli, topic):
    words = ["produce", topic, "-f", r"%v|%k\n", "-o", "%v;"]
    refused = cli(*words, given="a|1\nb\nc|2\n", may_fail=True)
    assert refused.code == 1 and "record 2" in refused.error and "--raw" in refused.error
    assert cli(*words, "--binary", given="a|1\nb\nc|2\n").text == "a;b\nc;"


def test_a_bad_line_says_how_many_records_were_written(cli, topic, tmp_path):
    (tmp_path / "good").write_text("a 1\n")
    ended = cli("produce", topic, "-f", r"%k %v\n", tmp_path / "good", "-", given="b\n", may_fail=True)
    assert ended.code == 1 and "Stopped after 1 record" in ended.error


def test_headers_keep_their_values(cli, topic):
    lines = [
        '{"headers": {"id": 12345678901234567890123}}',
        r'{"headers": [ {"key": "},\"\\", "value": 1.10} , {"key": "b", "value": [1,2]}, {"key": "c"} ] }',
        '{"headers": []}',
    ]
    cli("produce", topic, "--tombstone", given="\n".join(lines))
    assert "vaule" in cli("produce", topic, given='{"headers": [{"key": "a", "vaule": "b"}]}', may_fail=True).error
    printed = cli("consume", topic, "-e", "-f", r"%h\n").text
    assert printed.splitlines() == ["id=12345678901234567890123", r'},"\=1.10,b=[1,2],c=NULL', ""]


def test_produce_prints_the_stored_timestamp(cluster, cli):
    cluster.create_topic("stamped", 1, 1, [("message.timestamp.type", "LogAppendTime")])
    printed = cli("produce", "stamped", "-o", "%d", given='{"timestamp": 5, "value": "a"}').text
    assert int(printed) == json.loads(cli("consume", "stamped", "-e").text)["timestamp"]
